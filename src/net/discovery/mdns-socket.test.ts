import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { type TestContext, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { Scope } from '../../runtime/scope.ts';
import { MAX_NOTICE_BYTES } from './mdns-notice.ts';
import { type MdnsMessage, MdnsSocket } from './mdns-socket.ts';
import { SYSTEM_MULTICAST } from './multicast-network.ts';
import type { MulticastSocketOptions } from './multicast-socket.ts';
import { advertise } from './service-discovery.ts';

async function open(t: TestContext, domain: string) {
  const mdns = new MdnsSocket({ host: '127.0.0.1', domain, network: SYSTEM_MULTICAST, scope: Scope.root() });
  t.after(() => mdns.close());
  await mdns.ready;
  return mdns;
}

const newDomain = () => `${randomBytes(6).toString('hex')}.local`;
const next = (mdns: MdnsSocket, topic: string) => new Promise<MdnsMessage>((resolve) => mdns.on(topic, resolve));

test('a question reaches the other sockets of its domain and topic, and their answer comes back', async (t) => {
  const domain = newDomain();
  const asker = await open(t, domain);
  const other = await open(t, domain);
  const stranger = await open(t, `x.${domain}`);
  const data = randomBytes(MAX_NOTICE_BYTES);
  other.on('echo', (heard) => heard.answer(heard.data));
  const answered = next(asker, 'echo');
  stranger.tell('echo', Buffer.from('another domain'));
  other.tell('weather', Buffer.from('another topic'));
  asker.ask('echo', data);
  const heard = await answered;
  assert.deepEqual([heard.kind, heard.host, heard.data], ['answer', '127.0.0.1', data]);
  assert.throws(() => asker.ask('echo', randomBytes(MAX_NOTICE_BYTES + 1)), RangeError);
});

test('a .local name resolves to the address that its machine answers', async (t) => {
  const service = await advertise({ type: '_test._udp', name: 'test', port: 1, text: [] }, ['127.0.0.1']);
  t.after(() => service.close());
  const mdns = await open(t, newDomain());
  assert.deepEqual(await mdns.resolve('Swarmkeeper-127-0-0-1.local'), ['127.0.0.1']);
  assert.deepEqual(await mdns.resolve(newDomain(), AbortSignal.abort()), []);
});

/** A link with a /24 network, whose socket the test plays. */
function playedLink(t: TestContext, address: string, failure?: { code: string | undefined }) {
  const sent: Uint8Array[] = [];
  const troubles: string[] = [];
  let socket: MulticastSocketOptions;
  const network = {
    interfaces: () => ({ eth0: [{ family: 'IPv4', address, cidr: `${address}/24` }] }),
    openMulticastSocket: async (options: MulticastSocketOptions) => {
      if (failure?.code) throw Object.assign(new Error('cannot join'), failure);
      socket = options;
      return { ...options, unsent: 0, send: (datagram: Uint8Array) => void sent.push(datagram), close() {} };
    },
  };
  const mdns = new MdnsSocket({
    domain: 'x.local',
    network,
    scope: Scope.root(),
    onTrouble: (trouble) => troubles.push(trouble?.cause ?? 'none'),
  });
  t.after(() => mdns.close());
  return { mdns, sent, troubles, socket: () => socket };
}

test('a notice that a router reflects from another network is ignored', async (t) => {
  const here = playedLink(t, '192.0.2.1');
  const near = playedLink(t, '192.0.2.2');
  const far = playedLink(t, '198.51.100.2');
  const heard: string[] = [];
  here.mdns.on('hello', ({ host }) => heard.push(host));
  for (const { mdns } of [near, far]) mdns.ask('hello', new Uint8Array());
  await setImmediate();
  here.socket().onDatagram(far.sent[0], '192.0.2.254', 5353);
  here.socket().onDatagram(near.sent[0], '192.0.2.2', 5353);
  assert.deepEqual(heard, ['192.0.2.2']);
});

test('reports a taken port and uses it once it is free; reports refusals, but not an interface that has gone', async (t) => {
  const failure: { code: string | undefined } = { code: 'EADDRINUSE' };
  const { mdns, troubles, socket } = playedLink(t, '192.0.2.1', failure);
  await mdns.ready;
  failure.code = undefined;
  mdns.retry();
  await mdns.ready;
  for (const code of ['ENETUNREACH', 'ENODEV', 'EPERM']) socket().onSentToGroup!(Object.assign(new Error(), { code }));
  assert.deepEqual(troubles, ['port-taken', 'none', 'refused']);
});
