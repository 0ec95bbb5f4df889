import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { MdnsMember } from './mdns-member.ts';
import type { MulticastSocketOptions } from './multicast-socket.ts';

const [OWN, NEIGHBOUR, STRANGER] = ['127.0.0.1', '127.0.0.2', '192.0.2.1'];
const skip = process.platform !== 'linux';

/** A member whose socket the test plays. Each test ends before a detour has bound its socket, so no beacon leaves. */
async function open(t: TestContext) {
  const troubles: string[] = [];
  let socket: MulticastSocketOptions;
  const member = await MdnsMember.open({
    on: { address: OWN, reaches: (host) => host.startsWith('127.') },
    onDatagram() {},
    onTrouble: (trouble) => troubles.push(trouble?.cause ?? 'none'),
    open: async (options) => {
      socket = options;
      return { ...options, unsent: 0, send() {}, close() {} };
    },
  });
  t.mock.timers.enable({ apis: ['setTimeout', 'setImmediate'] });
  const hear = (host: string) => socket.onDatagram(Buffer.from('hello'), host, 5353);
  const sendWithoutEcho = () => {
    member.send(Buffer.from('hello'));
    socket.onSentToGroup!(null);
    t.mock.timers.tick(1_000);
    t.mock.timers.tick(1);
  };
  return { troubles, hear, sendWithoutEcho, [Symbol.dispose]: () => member.close() };
}

test('the warning of a firewall ends with the first datagram from the link', { skip }, async (t) => {
  using member = await open(t);
  const { troubles, hear, sendWithoutEcho } = member;
  sendWithoutEcho();
  hear(STRANGER);
  sendWithoutEcho();
  assert.deepEqual(troubles, ['firewall']);
  hear(NEIGHBOUR);
  assert.deepEqual(troubles, ['firewall', 'none']);
});

test('a machine that hears only others is not taken for deaf again, until it has heard itself', { skip }, async (t) => {
  using member = await open(t);
  const { troubles, hear, sendWithoutEcho } = member;
  sendWithoutEcho();
  hear(NEIGHBOUR);
  sendWithoutEcho();
  assert.deepEqual(troubles, ['firewall', 'none']);
  hear(OWN);
  sendWithoutEcho();
  assert.equal(troubles.at(-1), 'firewall');
});
