import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { Emitter } from '../../runtime/emitter.ts';
import { testScope } from '../../runtime/testing/test-scope.ts';
import type { EventStream } from './event-stream.ts';
import { type PeerEventSources, PeerEvents } from './peer-events.ts';
import { type PeerStatus, PUSH_MS } from './peer-schemas.ts';

/** A client that records events, and reads them only when the test says so. */
class Listener {
  readonly received: [event: string, data: unknown][] = [];
  isReady = true;
  stayedAlive = 0;
  readonly #closing: (() => void)[] = [];

  send(event: string, json: string): void {
    this.received.push([event, JSON.parse(json)]);
  }

  stayAlive(): void {
    this.stayedAlive++;
  }

  onClose(listener: () => void): void {
    this.#closing.push(listener);
  }

  close(): void {
    for (const each of this.#closing) each();
  }

  get stream(): EventStream {
    return this as unknown as EventStream;
  }
}

function staged(t: TestContext) {
  const { clock } = testScope(t);
  const status = { port: 1 } as PeerStatus;
  const shares: { id: number; state: string }[] = [];
  const sources = {
    peer: { contents: [], watchStatuses: () => ({ take: () => new Map(), end: () => {} }) },
    machineChanges: new Emitter(),
    shares: { all: shares },
    offers: () => [],
    history: { count: 0, view: () => ({ samples: [] }) },
    status: () => status,
  };
  const events = new PeerEvents(sources as unknown as PeerEventSources, clock);
  return { events, shares, machineChanges: sources.machineChanges, tick: () => clock.tick(PUSH_MS) };
}

test('sends all changes in one message, and nothing without changes', (t) => {
  const { events, shares, tick } = staged(t);
  const listener = new Listener();
  events.listen(listener.stream);
  shares.push({ id: 1, state: 'hashing' }, { id: 2, state: 'hashing' });
  tick();
  tick();
  shares[0] = { id: 1, state: 'done' };
  shares.pop();
  tick();
  assert.deepEqual(listener.received.slice(1), [
    [
      'changes',
      {
        shares: [
          { id: 1, state: 'hashing' },
          { id: 2, state: 'hashing' },
        ],
      },
    ],
    ['changes', { shares: [{ id: 1, state: 'done' }], removedShares: [2] }],
  ]);
  assert.equal(listener.stayedAlive, 1);
});

test('sends a new snapshot to a client that fell behind, without delaying others', (t) => {
  const { events, shares, tick } = staged(t);
  const slow = new Listener();
  const quick = new Listener();
  for (const each of [slow, quick]) events.listen(each.stream);
  slow.isReady = false;
  for (let id = 1; id <= 5; id++) {
    shares.push({ id, state: 'hashing' });
    tick();
  }
  assert.deepEqual([slow.received.length, quick.received.length], [1, 6]);
  slow.isReady = true;
  tick();
  const [event, data] = slow.received.at(-1)!;
  assert.deepEqual([event, (data as { shares: object[] }).shares.length], ['snapshot', 5]);
  tick();
  assert.equal(slow.received.length, 2);
});

test('sends no new snapshot to a slow client that missed nothing', (t) => {
  const { events, tick } = staged(t);
  const listener = new Listener();
  events.listen(listener.stream);
  listener.isReady = false;
  tick();
  listener.isReady = true;
  tick();
  assert.equal(listener.received.length, 1);
});

test('starts new clients with a snapshot, and sends nothing to those that left', (t) => {
  const { events, shares, tick } = staged(t);
  const first = new Listener();
  const second = new Listener();
  events.listen(first.stream);
  shares.push({ id: 1, state: 'hashing' });
  events.listen(second.stream);
  assert.deepEqual(first.received.at(-1)![0], 'changes');
  assert.deepEqual((second.received[0][1] as { shares: object[] }).shares, [{ id: 1, state: 'hashing' }]);
  first.close();
  shares.push({ id: 2, state: 'hashing' });
  tick();
  assert.deepEqual([first.received.length, second.received.length], [2, 2]);
});

test('says once that machines have changed, however many have', (t) => {
  const { events, machineChanges, tick } = staged(t);
  const listener = new Listener();
  events.listen(listener.stream);
  machineChanges.emit();
  machineChanges.emit();
  tick();
  tick();
  assert.deepEqual(listener.received.slice(1), [['changes', { machinesChanged: true }]]);
});
