import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { runSwarmkeeper, startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { programOf, releaseOf } from './releases.ts';

/** The last release that does not tell how it was started. */
const release = releaseOf('0.5.0');

test(`a dead member of ${release.version} is known by name to an instance that starts later`, async () => {
  // The old instance is a founder, because it could not join a cluster of a higher feature level.
  const args = ['--expect', '3'];
  await using first = await startSwarmkeeper({ args });
  const { network } = first;
  await using second = await startSwarmkeeper({ network, args });
  const program = await programOf(release);
  await using old = await startSwarmkeeper({ program, network, args: [...args, '--name', 'old'] });
  const knowsOld = (instance) => async () =>
    (await new TrackerApi(instance).cluster()).members.some(({ name }) => name === 'old');
  for (const instance of [first, second]) await waitFor('it to join', knowsOld(instance));
  await waitFor('it to know the master', async () => (await new TrackerApi(old).cluster()).master);
  assert.equal(await new TrackerApi(old).metric('member_messages_refused_total'), 0);
  await old.stop('SIGKILL');

  await using late = await startSwarmkeeper({ network, args });
  await waitFor('the new instance to know its name', knowsOld(late));
  const { stdout } = await runSwarmkeeper(['status', '--tracker', `127.0.0.1:${late.clientPort}`]);
  assert.match(stdout, /old is dead .*with the same command as before/);
});
