import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Scope } from '../../runtime/scope.ts';
import { TestClock } from '../../runtime/testing/test-clock.ts';
import { MdnsMember } from './mdns-member.ts';
import type { MulticastSocketOptions } from './multicast-socket.ts';

const OWN = '127.0.0.1';
const NEIGHBOUR = '127.0.0.2';
const STRANGER = '192.0.2.1';

/** A member whose socket the test plays. */
async function open() {
  const clock = new TestClock();
  const troubles: string[] = [];
  const destinations: unknown[] = [];
  let socket: MulticastSocketOptions;
  const member = await MdnsMember.open({
    on: { address: OWN, reaches: (host) => host.startsWith('127.') },
    onDatagram() {},
    onTrouble: (trouble) => troubles.push(trouble?.cause ?? 'none'),
    scope: Scope.root({ clock }),
    network: {
      filtersEcho: true,
      openMulticastSocket: async (options) => {
        socket = options;
        return { ...options, unsent: 0, send: (_, to) => void destinations.push(to), close() {} };
      },
    },
  });
  const hear = (host: string) => socket.onDatagram(Buffer.from('hello'), host, 5353);
  const sendWithoutEcho = async () => {
    member.send(Buffer.from('hello'));
    socket.onSentToGroup!(null);
    await clock.advance(1_000);
  };
  return { clock, destinations, troubles, hear, sendWithoutEcho, [Symbol.dispose]: () => member.close() };
}

test('the warning of a firewall ends with the first datagram from the link', async () => {
  using member = await open();
  const { troubles, hear, sendWithoutEcho } = member;
  await sendWithoutEcho();
  hear(STRANGER);
  await sendWithoutEcho();
  assert.deepEqual(troubles, ['firewall']);
  hear(NEIGHBOUR);
  assert.deepEqual(troubles, ['firewall', 'none']);
});

test('behind a firewall, it only probes the group, rarely, until it hears itself', async () => {
  using member = await open();
  const { clock, destinations, hear, sendWithoutEcho } = member;
  await sendWithoutEcho();
  await clock.advance(20_000);
  hear(OWN);
  await clock.advance(60_000);
  assert.deepEqual(destinations, [undefined, undefined, undefined]);
});

test('a machine that hears only others is not taken for deaf again, until it has heard itself', async () => {
  using member = await open();
  const { troubles, hear, sendWithoutEcho } = member;
  await sendWithoutEcho();
  hear(NEIGHBOUR);
  await sendWithoutEcho();
  assert.deepEqual(troubles, ['firewall', 'none']);
  hear(OWN);
  await sendWithoutEcho();
  assert.equal(troubles.at(-1), 'firewall');
});
