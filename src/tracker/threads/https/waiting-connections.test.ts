import assert from 'node:assert/strict';
import { test } from 'node:test';
import { WaitingConnections } from './waiting-connections.ts';

test('closes the clients that wait too long, and counts only those for which there is no room', (t) => {
  let now = 0;
  t.mock.method(performance, 'now', () => now);
  const closed: string[] = [];
  let crowdedOut = 0;
  const waiting = new WaitingConnections({ total: 9, perSource: 1 }, 1_000, () => crowdedOut++);
  const enter = (name: string, host: string) => {
    const client = {
      close() {
        closed.push(name);
        waiting.leave(client);
      },
    };
    waiting.enter(client, host);
    return client;
  };
  enter('crowded out', '192.0.2.1');
  enter('late', '192.0.2.1');
  waiting.leave(enter('served', '192.0.2.2'));
  now = 500;
  enter('in time', '192.0.2.3');
  now = 1_001;
  waiting.closeLate();
  assert.deepEqual(closed, ['crowded out', 'late']);
  assert.equal(crowdedOut, 1);
});
