import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { MessageChannel } from 'node:worker_threads';
import { chores } from '../chores.ts';
import type { ClusterStatus } from '../replicated-log.ts';
import type { LogEntry } from '../storage/log-entry.ts';
import { LogClient } from './log-client.ts';
import type { LogEngine, RestoredSnapshot } from './log-engine.ts';
import { KIND_BATCH } from './log-messages.ts';
import { LogServer } from './log-server.ts';

const entry = (index: number) => ({ index, term: 1, kind: KIND_BATCH, batch: Uint8Array.of(index) });

/** Starts a server with an engine whose state the test sets, and the log of a slave with `commitIndex` committed entries. */
async function setting(t: TestContext, commitIndex: number) {
  const engine = {
    identity: { cluster: 'test', clusterUuid: 'uuid', member: 'a', bootCount: 1 },
    firstIndex: 1,
    lastIndex: commitIndex,
    restored: undefined as RestoredSnapshot | undefined,
    read: (_from: number, _bytes: number, _count: number): LogEntry[] => assert.fail('there are no entries to read'),
    obtain: () => false,
    trimTo: () => {},
    propose: () => {},
    transferMastership: async () => {},
    removeMember: async () => undefined,
    send: () => {},
    serving: () => {},
  } satisfies LogEngine;
  const status: ClusterStatus = {
    cluster: 'test',
    term: 1n,
    role: 'slave',
    master: 'b',
    self: 'a',
    commitIndex: BigInt(commitIndex),
    featureLevel: 1,
    members: [],
  };
  const server = new LogServer(engine, status);
  const { port1, port2 } = new MessageChannel();
  server.connect(port1);
  t.after(() => port1.close());
  return { engine, server, client: await LogClient.connect(port2) };
}

// Both sides share a thread here, so the server reads its port only at `drain` or `await`. A lost message shows as a later one.
it('gives a listener every message from the moment it is added, also after another was removed', async (t) => {
  const { server, client } = await setting(t, 0);
  for (const first of [1, 2]) {
    const heard = Promise.withResolvers<number>();
    server.message('b', Uint8Array.of(0));
    const stop = client.onMessage((_from, [byte]) => heard.resolve(byte));
    server.message('b', Uint8Array.of(first));
    server.drain();
    server.message('b', Uint8Array.of(9));
    assert.equal(await heard.promise, first);
    stop();
    // The answer follows all messages that are on their way.
    await client.transferMastership();
  }
});

it('gives a claimed kind of messages to its client alone, and that client no others', async (t) => {
  const { server, client } = await setting(t, 0);
  const { port1, port2 } = new MessageChannel();
  server.connect(port1);
  t.after(() => port1.close());
  const other = await LogClient.connect(port2);
  const claimed = new Promise((resolve) => client.claimMessages(7, (_from, message) => resolve([...message])));
  const rest = new Promise((resolve) => other.onMessage((_from, message) => resolve([...message])));
  for (const kind of [7, 1]) server.message('b', Uint8Array.of(kind, 0));
  server.drain();
  for (const kind of [7, 1]) server.message('b', Uint8Array.of(kind, 9));
  assert.deepEqual(await claimed, [7, 0]);
  assert.deepEqual(await rest, [1, 0]);
});

describe('a subscriber to the log of a new member', () => {
  it('waits for a snapshot that is being written to disk, and begins with it', async (t) => {
    for (const commitIndex of [0, 7]) {
      const { engine, server, client } = await setting(t, commitIndex);
      // The state of the engine between the last part of the snapshot and the end of the sync.
      engine.firstIndex = 101;
      const restored = new Promise((resolve) => {
        client.subscribe(0n, { apply: () => {}, restore: (index, path) => resolve([index, path]) });
      });
      const turn = Promise.withResolvers<string>();
      setTimeout(() => turn.resolve('waits'), 20);
      assert.equal(await Promise.race([client.failed, restored, turn.promise]), 'waits');
      engine.restored = { index: 100, path: '/received-100' };
      server.restore(engine.restored);
      assert.deepEqual(await restored, [100n, '/received-100']);
    }
  });

  it('fails if the entries it needs are gone and no snapshot contains them', async (t) => {
    const { engine, client } = await setting(t, 200);
    engine.firstIndex = 101;
    client.subscribe(0n, { apply: () => {}, restore: () => {} });
    assert.equal(((await client.failed) as Error & { code?: string }).code, 'LOG_GAP');
  });
});

it('wakes a subscriber once per group, unless somebody waits, the log was quiet, or it may have to answer clients', async (t) => {
  const added = t.mock.method(chores, 'add', () => () => {});
  const { engine, server, client } = await setting(t, 0);
  engine.read = (from, _bytes, count) => Array.from({ length: count }, (_, i) => entry(from + i));
  const [doChores] = added.mock.calls[0].arguments;
  const deliveries: bigint[] = [];
  client.subscribe(0n, { apply() {}, delivered: (index) => deliveries.push(index) }, { inGroups: 'as-slave' });
  const news = async () => {
    server.drain();
    await nextTurn();
    await client.transferMastership();
    return deliveries.splice(0);
  };
  const commit = (...indexes: number[]) => {
    for (const index of indexes) server.publish([entry(index)]);
    return news();
  };
  await news();
  doChores();
  assert.deepEqual(await commit(1, 2, 3, 4), [1n]);
  doChores();
  assert.deepEqual(await news(), [4n]);
  client.hurry(6n);
  await news();
  assert.deepEqual(await commit(5, 6, 7, 8), [5n, 6n]);
  server.setStatus({ ...client.status, role: 'candidate' });
  assert.deepEqual(await news(), [8n]);
  assert.deepEqual(await commit(9, 10), [9n, 10n]);
  client.regroup('always');
  await news();
  assert.deepEqual(await commit(11, 12), []);
  client.regroup('never');
  assert.deepEqual(await news(), [12n]);
});
