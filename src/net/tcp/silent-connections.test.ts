import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { boundByDescriptors } from '../descriptor-limit.ts';
import { sourceNetwork } from '../source-network.ts';
import { SilentConnections } from './silent-connections.ts';

function connections(total: number, perSource: number) {
  const dropped: string[] = [];
  return { dropped, silent: new SilentConnections<string>({ total, perSource }, (name) => dropped.push(name)) };
}

test('drops the oldest connection of a source that has too many', () => {
  const { silent, dropped } = connections(10, 2);
  for (const name of ['a1', 'b1', 'a2', 'a3', 'a4'])
    silent.enter(name, name.startsWith('a') ? '192.0.2.1' : '192.0.2.2');
  assert.deepEqual(
    [dropped, silent.all],
    [
      ['a1', 'a2'],
      ['b1', 'a3', 'a4'],
    ],
  );
});

test('when full, drops the oldest connection of the source with the most; on a tie, the oldest among those sources', () => {
  const { silent, dropped } = connections(4, 3);
  for (const [name, host] of [
    ['b1', '192.0.2.2'],
    ['a1', '192.0.2.1'],
    ['a2', '192.0.2.1'],
    ['c1', '192.0.2.3'],
    ['d1', '192.0.2.4'],
    ['e1', '192.0.2.5'],
  ]) {
    silent.enter(name, host);
  }
  assert.deepEqual(dropped, ['a1', 'b1']);
});

test('frees the place of a connection only once, however often it leaves', () => {
  const { silent, dropped } = connections(2, 2);
  silent.enter('a', '192.0.2.1');
  silent.leave('a');
  silent.leave('a');
  silent.enter('b', '192.0.2.1');
  silent.enter('c', '192.0.2.1');
  assert.deepEqual([silent.all, dropped], [['b', 'c'], []]);
});

test('always admits a new connection, and never exceeds a limit', async () => {
  const step = fc.tuple(fc.integer({ min: 1, max: 6 }), fc.boolean());
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 200 }), (steps) => {
      const { silent } = connections(8, 3);
      for (const [i, [host, leaves]] of steps.entries()) {
        silent.enter(`${host} ${i}`, `192.0.2.${host}`);
        assert.equal(silent.all.at(-1), `${host} ${i}`);
        assert.ok(silent.size <= 8);
        const ofHost = silent.all.filter((name) => name.startsWith(`${host} `));
        assert.ok(ofHost.length <= 3);
        if (leaves) silent.leave(ofHost[0]);
      }
    }),
  );
});

test('counts an IPv4 address or an IPv6 /64 as one source, in every notation', () => {
  const same = [
    ['192.0.2.1', '::ffff:192.0.2.1', '::ffff:c000:201'],
    ['2001:db8::1', '2001:db8:0:0:ffff::2', '2001:db8::1%eth0'],
  ];
  for (const hosts of same) assert.equal(new Set(hosts.map(sourceNetwork)).size, 1, `${hosts}`);
  const different = ['192.0.2.1', '192.0.2.2', '2001:db8::1', '2001:db8:0:1::1', 'name'];
  assert.equal(new Set(different.map(sourceNetwork)).size, different.length);
});

test('a low limit on open files lowers the number of connections that strangers can open', () => {
  assert.equal(boundByDescriptors(300, 1 / 3, Number.POSITIVE_INFINITY), 300);
  assert.equal(boundByDescriptors(300, 1 / 3, 1_024), 300);
  assert.equal(boundByDescriptors(300, 1 / 3, 256), 85);
  assert.equal(boundByDescriptors(300, 1 / 3, 1), 1);
});
