import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { testScope } from '../../runtime/testing/test-scope.ts';
import { COPIED_MS, DeafNeighbours, MAX_DEAF, MAX_DEAF_AT_HOST } from './mdns-detour.ts';

function open(t: TestContext) {
  const { scope, clock } = testScope(t);
  const sent = new Set<string>();
  const neighbours = new DeafNeighbours((datagram, { port }) => {
    if (datagram[0] !== 0) sent.add(`${datagram} to ${port}`);
  }, scope);
  return { clock, neighbours, sent, beacon: (port: number, host = '192.0.2.1') => neighbours.heard({ host, port }) };
}

test('a deaf neighbour gets what it has just missed, and copies until its beacons end', (t) => {
  const { neighbours, sent, beacon, clock } = open(t);
  neighbours.copy(Buffer.from('old'));
  clock.tick(5_000);
  neighbours.copy(Buffer.from('missed'));
  beacon(1);
  clock.tick(COPIED_MS);
  neighbours.copy(Buffer.from('new'));
  clock.tick(1);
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
