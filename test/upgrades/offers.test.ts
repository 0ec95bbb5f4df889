import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { test } from 'node:test';
import { formatMemberKey, generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import { SWARMKEEPER, SwarmkeeperProcess } from '../harness/start-swarmkeeper.ts';
import { Stage } from '../peer/stage.ts';
import { programOf, releasesFrom } from './releases.ts';

for (const release of releasesFrom('0.2.0')) {
  test(`peers of ${release.version} and new ones offer files to each other`, async (t) => {
    const programs = { old: await programOf(release), new: SWARMKEEPER };
    const stage = await Stage.open(t);
    await writeFile(stage.path('key'), formatMemberKey(generateMemberKey()));
    const start = (age: 'old' | 'new', command: string, ...args: string[]) => {
      const own = ['--data', stage.path(age), '--key-file', stage.path('key')];
      return new SwarmkeeperProcess([command, ...stage.args, ...own, ...args], { program: programs[age] });
    };
    for (const [from, to, target] of [
      ['old', 'new', 'all'],
      ['new', 'old', `${hostname().split('.')[0]}.local`],
    ] as const) {
      await stage.write(`from-${from}`, 100_000);
      await using peer = start(to, 'peer', '--api-port', '0', '--downloads', stage.path('in'));
      await peer.until('it listens', () => peer.jsonLines.find(({ event }) => event === 'listening'));
      await using share = start(from, 'share', stage.path(`from-${from}`), '--to', target, '--wait');
      const { code, stderr } = await share.ended();
      assert.equal(code, 0, stderr);
      await stage.assertSame(`from-${from}`, `in/from-${from}`);
    }
  });
}
