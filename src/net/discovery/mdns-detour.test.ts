import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { COPIED_MS, DeafNeighbours, MAX_DEAF, MAX_DEAF_AT_HOST } from './mdns-detour.ts';

function open(t: TestContext) {
  t.mock.timers.enable({ apis: ['setTimeout', 'Date'] });
  // Not `mock.method`, which would record every call.
  performance.now = Date.now;
  t.after(() => Reflect.deleteProperty(performance, 'now'));
  const sent = new Set<string>();
  const neighbours = new DeafNeighbours((datagram, { port }) => {
    if (datagram[0] !== 0) sent.add(`${datagram} to ${port}`);
  });
  return { neighbours, sent, beacon: (port: number, host = '192.0.2.1') => neighbours.heard({ host, port }) };
}

test('a deaf neighbour gets what it has just missed, and copies until its beacons end', (t) => {
  const { neighbours, sent, beacon } = open(t);
  neighbours.copy(Buffer.from('old'));
  t.mock.timers.tick(5_000);
  neighbours.copy(Buffer.from('missed'));
  beacon(1);
  t.mock.timers.tick(COPIED_MS);
  neighbours.copy(Buffer.from('new'));
  t.mock.timers.tick(1);
  neighbours.copy(Buffer.from('late'));
  assert.deepEqual([...sent], ['missed to 1', 'new to 1']);
});

test('forged beacons cause only a bounded number of copies, and displace nobody', (t) => {
  const { neighbours, sent, beacon } = open(t);
  for (let port = 1; port <= 10 * MAX_DEAF; port++) beacon(port, `192.0.2.${port % 250}`);
  neighbours.copy(Buffer.from('hello'));
  assert.deepEqual([sent.size, sent.has('hello to 1')], [MAX_DEAF, true]);
});

test('one address cannot take the places of the others', (t) => {
  const { neighbours, sent, beacon } = open(t);
  for (let port = 2; port <= 10 * MAX_DEAF; port++) beacon(port);
  beacon(1, '192.0.2.2');
  neighbours.copy(Buffer.from('hello'));
  assert.deepEqual([sent.size, sent.has('hello to 1')], [MAX_DEAF_AT_HOST + 1, true]);
});
