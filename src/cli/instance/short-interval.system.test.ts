import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runSwarmkeeper, startSwarmkeeper } from '../../../test/harness/start-swarmkeeper.ts';

test('--check warns of an interval below the value that it recommends', async () => {
  const check = (seconds: string) => runSwarmkeeper(['tracker', '--check', '--interval', seconds]);
  const short = await check('179');
  assert.match(short.stderr, /with --interval 179, seeders that use libtorrent .*; use --interval 180 or more\n$/);
  const safe = await check('180');
  assert.equal(safe.stderr, '');
  assert.deepEqual([short.code, short.stdout], [0, safe.stdout]);
});

for (const [command, ...args] of [['tracker'], ['up', '--instances', '1'], ['up', '--instances', '3']] as const) {
  test(`${[command, ...args].join(' ')} warns once of a short interval, and only on stderr`, async () => {
    await using running = await startSwarmkeeper({ command, args: [...args, '--interval', '30'] });
    if (args.at(-1) === '3')
      await running.process.until('a master', () => /"event":"master"/.test(running.process.stdout));
    const { stdout, stderr } = await running.stop();
    assert.equal(stderr.match(/use --interval 180 or more/g)?.length, 1, stderr);
    assert.doesNotMatch(stdout, /libtorrent/);
  });
}
