import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HandshakeQueue, LONGEST_WAIT_MS } from './handshake-queue.ts';

function newQueue(limit: number) {
  const begun: number[] = [];
  const refused: number[] = [];
  const queue = new HandshakeQueue(limit, { begin: ([fd]) => begun.push(fd), refuse: ([fd]) => refused.push(fd) });
  return { queue, begun, refused, add: (fd: number, host: string) => queue.add([fd, '', host, false]) };
}

test('a flood from one IPv6 network is refused before its handshakes, and delays another client by one', () => {
  const { queue, begun, refused, add } = newQueue(50);
  for (let fd = 0; fd < 200; fd++) add(fd, `2001:db8::${fd}`);
  add(999, '192.0.2.1');
  assert.equal(refused.length, 151);
  queue.beginSome();
  assert.deepEqual(begun.slice(0, 3), [151, 999, 152]);
  assert.ok(begun.length < 10, 'the rest waits for later turns');
  queue.close();
  assert.equal(new Set([...begun, ...refused]).size, 201);
  assert.equal(begun.length + refused.length, 201);
});

test('a connection that has waited too long gets no handshake', (t) => {
  let now = 0;
  t.mock.method(performance, 'now', () => now);
  const { queue, begun, refused, add } = newQueue(50);
  add(1, '192.0.2.1');
  now = LONGEST_WAIT_MS + 1;
  add(2, '192.0.2.1');
  queue.beginSome();
  assert.deepEqual({ begun, refused }, { begun: [2], refused: [1] });
});
