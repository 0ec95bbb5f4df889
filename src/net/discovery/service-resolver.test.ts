import assert from 'node:assert/strict';
import { test } from 'node:test';
import dns, { type Answer } from 'dns-packet';
import { TestClock } from '../../runtime/testing/test-clock.ts';
import { encodeServiceQuery, recordsOf, ServiceResponder } from './service-discovery.ts';
import { ServiceResolver } from './service-resolver.ts';

const SERVICE = { type: '_x._udp', name: 'a', port: 6969, text: ['group=1'] };
const FOUND = [{ ...SERVICE, address: '192.0.2.1' }];
const ROUTER = '198.51.100.254';
const replyOf = (service: typeof SERVICE) =>
  new ServiceResponder(service, '192.0.2.1').answer(encodeServiceQuery(service.type), false, 0)!;
const REPLY = replyOf(SERVICE);
const [PTR, SRV, TXT, A] = recordsOf(REPLY);

function open() {
  const asked: string[] = [];
  const resolver = new ServiceResolver(
    SERVICE.type,
    (query) => {
      for (const { type } of dns.decode(Buffer.from(query)).questions!) asked.push(type);
    },
    new TestClock(),
  );
  const hear = (record: Answer, from = ROUTER) =>
    resolver.receive(dns.encode({ type: 'response', answers: [record] }), from);
  return { resolver, asked, hear };
}

test('a whole reply names the address in its records, not its sender, and causes no question', () => {
  const { resolver, asked } = open();
  assert.deepEqual([resolver.receive(REPLY, ROUTER), asked], [FOUND, []]);
});

test('services of one machine that have the same name stay apart', () => {
  const { resolver } = open();
  const other = { ...SERVICE, port: 7000, text: ['group=2'] };
  resolver.receive(REPLY, ROUTER);
  assert.deepEqual(resolver.receive(replyOf(other), ROUTER), [{ ...other, address: '192.0.2.1' }]);
});

test('asks once for each record that a reply lacks, and takes the rest only from the same sender', () => {
  const { asked, hear } = open();
  for (const record of [PTR, PTR, SRV, TXT]) hear(record);
  assert.deepEqual(asked, ['SRV', 'TXT', 'A', 'AAAA']);
  assert.deepEqual(hear(A, '198.51.100.7'), []);
  assert.deepEqual(hear(A), FOUND);
});
