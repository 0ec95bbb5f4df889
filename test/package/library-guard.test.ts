import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connectPeer, openPeer, startTracker } from '../../src/index.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { temporaryFolder } from '../harness/start-swarmkeeper.ts';

test('the library leaves no guard of the thread pool behind', async (t) => {
  await using empty = await temporaryFolder();
  const started = t.mock.method(globalThis, 'setInterval');
  const stopped = t.mock.method(globalThis, 'clearInterval');
  const runningGuards = () =>
    started.mock.calls
      .filter((call) => call.arguments[0].name === 'wakeThread')
      .filter(({ result }) => !stopped.mock.calls.some((call) => call.arguments[0] === result)).length;

  await assert.rejects(connectPeer({ data: empty.path }), { code: 'NO_PEER' });
  await waitFor('no guard after a failure', () => runningGuards() === 0);
  {
    await using tracker = await startTracker();
    const peer = await openPeer({ tracker, host: '127.0.0.1', localDiscovery: false });
    await peer.close();
    assert.equal(runningGuards(), 1);
  }
  await waitFor('no guard after the last close', () => runningGuards() === 0);
});
