import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runSwarmkeeper, SwarmkeeperProcess, temporaryFolder } from '../../../test/harness/start-swarmkeeper.ts';
import { formatGroup, testNetwork } from '../../../test/harness/test-network.ts';

test('--check warns of an interval below the value that it recommends', async () => {
  const check = (seconds: string) => runSwarmkeeper(['tracker', '--check', '--interval', seconds]);
  const short = await check('351');
  assert.match(short.stderr, /with --interval 351, seeders can expire .* rTorrent .*; use --interval 352 or more\n$/);
  const safe = await check('352');
  assert.equal(safe.stderr, '');
  assert.deepEqual([short.code, short.stdout], [0, safe.stdout]);
});

for (const command of ['tracker', 'up']) {
  test(`${command} warns once of a short interval: people on stderr, and programs by an event`, async () => {
    for (const format of [[], ['--json']]) {
      await using folder = await temporaryFolder();
      const { group, memberGroup } = testNetwork();
      const place = ['--port', '0', '--group', formatGroup(group), '--member-group', formatGroup(memberGroup)];
      await using running = new SwarmkeeperProcess([
        command,
        ...place,
        '--data',
        folder.path,
        '--interval',
        '30',
        ...format,
      ]);
      await running.until('it warns', () => (running.stdout + running.stderr).includes('libtorrent'));
      running.kill('SIGTERM');
      const { stdout, stderr } = await running.ended();
      const counts = [stdout, stderr].map((text) => text.match(/use --interval 352 or more/g)?.length ?? 0);
      assert.deepEqual(counts, format.length > 0 ? [1, 0] : [0, 1], stdout + stderr);
    }
  });
}
