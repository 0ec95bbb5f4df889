import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { test } from 'node:test';
import dns, { type Packet, type RecordType } from 'dns-packet';
import { MDNS_GROUP } from './dns-message.ts';
import {
  advertise,
  encodeServiceQuery,
  REPEAT_MS,
  recordsOf,
  ServiceResponder,
  servicesIn,
} from './service-discovery.ts';

const LOOPBACK = '127.0.0.1';
const TYPE = '_swarmkeeper-test._udp';

test('answers a query with the name, port and text of the service, and nothing else', async () => {
  const service = { type: TYPE, name: 'lab 7.local (first floor)', port: 4711, text: ['a=1', 'b=2'] };
  const advertised = await advertise(service, [LOOPBACK]);
  const socket = createSocket('udp4');
  socket.bind(0, LOOPBACK);
  await once(socket, 'listening');
  socket.setMulticastInterface(LOOPBACK);
  try {
    const ask = (datagram: Uint8Array) => socket.send(datagram, MDNS_GROUP.port, MDNS_GROUP.host);
    const answered = once(socket, 'message');
    ask(Buffer.from('not DNS'));
    ask(encodeServiceQuery('_other._udp'));
    ask(encodeServiceQuery(TYPE));
    const [answer] = await answered;
    assert.deepEqual(servicesIn(recordsOf(answer), TYPE), [
      { ...service, name: 'lab 7-local (first floor)', address: LOOPBACK },
    ]);
    assert.deepEqual(servicesIn(recordsOf(answer), '_other._udp'), []);
    assert.deepEqual(servicesIn(recordsOf(encodeServiceQuery(TYPE)), TYPE), []);
  } finally {
    socket.close();
    advertised.close();
  }
});

const SERVICE = { type: '_x._udp', name: 'a', port: 6969, text: ['group=1'] };
const INSTANCE = 'a._x._udp.local';
const TARGET = 'swarmkeeper-192-0-2-1.local';
const BROWSE: Packet = { id: 7, type: 'query', questions: [{ type: 'PTR', name: '_X._udp.local' }] };
const responder = (service = SERVICE) => new ServiceResponder(service, '192.0.2.1');

function ask(query: Packet, isUnicast: boolean, asked = responder(), nowMs = 0) {
  const reply = asked.answer(dns.encode(query), isUnicast, nowMs);
  return reply && dns.decode(Buffer.from(reply));
}

test('repeats the ID and the question to a plain DNS client, and neither to the group', () => {
  const unicast = ask(BROWSE, true);
  assert.deepEqual([unicast?.id, unicast?.questions], [7, [{ type: 'PTR', name: '_X._udp.local', class: 'IN' }]]);
  const multicast = ask(BROWSE, false);
  assert.deepEqual([multicast?.id, multicast?.questions, multicast?.flag_aa], [0, [], true]);
});

test('answers a question for each of its records, and adds what the client needs next', () => {
  const types = (name: string, type: string) => {
    const reply = ask({ type: 'query', questions: [{ name, type: type as RecordType }] }, false);
    return reply && [reply.answers, reply.additionals].map((records) => records?.map(({ type }) => type).join());
  };
  assert.deepEqual(types('_services._dns-sd._udp.local', 'PTR'), ['PTR', '']);
  assert.deepEqual(types('_x._udp.local', 'PTR'), ['PTR', 'SRV,TXT,A']);
  assert.deepEqual(types(INSTANCE, 'SRV'), ['SRV', 'A']);
  assert.deepEqual(types(INSTANCE, 'TXT'), ['TXT', '']);
  assert.deepEqual(types(INSTANCE, 'ANY'), ['SRV,TXT', 'A']);
  assert.deepEqual(types(TARGET, 'A'), ['A', '']);
  assert.deepEqual(types(TARGET, 'AAAA'), ['NSEC', '']);
  assert.equal(types('a.local', 'A'), undefined);
  assert.equal(types('b._x._udp.local', 'SRV'), undefined);
});

test('does not tell the group what it was just told, or what the client knows', () => {
  const asked = responder();
  const answered = [0, REPEAT_MS - 1, REPEAT_MS].map((nowMs) => ask(BROWSE, false, asked, nowMs) !== undefined);
  assert.deepEqual(answered, [true, false, true]);
  assert.ok(ask(BROWSE, true, asked, REPEAT_MS));
  const knowing = (ttl: number): Packet => ({
    ...BROWSE,
    answers: [{ type: 'PTR', name: '_x._udp.local', data: INSTANCE, ttl }],
  });
  assert.equal(ask(knowing(100), false), undefined);
  assert.ok(ask(knowing(10), false));
});

test('shortens a long name to whole characters', () => {
  const reply = responder({ ...SERVICE, name: 'é'.repeat(50) }).answer(dns.encode(BROWSE), true, 0);
  assert.equal(servicesIn(recordsOf(reply as Uint8Array), SERVICE.type)[0].name, 'é'.repeat(31));
});

test('reads a recorded reply', () => {
  const reply =
    'AACEAAABAAQAAAAAAl94BF91ZHAFbG9jYWwAAAwAAQJfeARfdWRwBWxvY2FsAAAMAAEAAAAKABEBYQJfeARfdWRwBWxvY2FsAAFhAl94BF91ZHAFbG9jYWwAACEAAQAAAAoADwAAAAAbOQFhBWxvY2FsAAFhAl94BF91ZHAFbG9jYWwAABAAAQAAAAoACAdncm91cD0xAWEFbG9jYWwAAAEAAQAAAAoABMAAAgE=';
  assert.deepEqual(servicesIn(recordsOf(Buffer.from(reply, 'base64')), SERVICE.type), [
    { ...SERVICE, address: '192.0.2.1' },
  ]);
});
