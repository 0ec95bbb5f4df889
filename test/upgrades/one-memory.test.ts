import assert from 'node:assert/strict';
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { describe, test } from 'node:test';
import { formatMemberKey, generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { doneOf } from '../peer/stage.ts';
import { mixedPeers } from './mixed-peers.ts';
import { releaseOf } from './releases.ts';

for (const release of [releaseOf('0.3.0')]) {
  describe(`Downloads and offers of ${release.version}`, { concurrency: true }, () => {
    test('a command updates what the background peer of that release has followed, and hands it back', async (t) => {
      await using peers = await mixedPeers(t, release);
      const { stage } = peers;
      const get = (...args: string[]) => peers.run('old', 'get', 'lesson', '-o', stage.path('in'), ...args).ended();
      const followInBackground = async (version: number) => {
        const peer = peers.run('old', 'peer', '--api-port', '0');
        await peer.until('its start', () => peer.stdout.includes('"listening"'));
        assert.equal((await get('--follow', '--background')).code, 0);
        await peer.until('the version', () =>
          peer.jsonLines.some((e) => e.event === 'updated' && e.version === version),
        );
        peer.kill('SIGKILL');
        await peer.ended();
      };
      await stage.write('lesson/task', 100);
      const { process: teacher } = await stage.share(stage.path('lesson'), '--watch');
      const publish = async (version: number) => {
        await stage.write('lesson/task', 100 * version);
        await teacher.until('the version', () => teacher.jsonLines.some((line) => line.version === version));
      };
      await followInBackground(1);
      peers.upgrade();
      await publish(2);
      doneOf(await get('--update', '--no-seed'));
      await publish(3);
      await followInBackground(3);
      await stage.assertSame('lesson', 'in/lesson');
    });
  });
}
