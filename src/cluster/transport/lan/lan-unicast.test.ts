import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { test } from 'node:test';
import { freePorts } from '../../../../test/harness/free-ports.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import { generateMemberKey } from '../member-key.ts';
import { describeMemberTransport, hearing, incarnation, until } from '../member-transport.conformance.ts';
import type { MemberTransport } from '../member-transport.ts';
import { FORGET_MS } from './bounds.ts';
import { openLanTransport } from './lan-transport.ts';
import { createNetwork, newGroup } from './testing/test-network.ts';

describeMemberTransport('lan without multicast', () => createNetwork(generateMemberKey(), 'unicast only'));

test('reconnects without multicast soon after a firewall refused connections in both directions', async (t) => {
  const common = { clusterName: 'c', cluster: randomUUID(), key: generateMemberKey(), host: '127.0.0.1' };
  const join = async (members: readonly MemberTransport[]) => {
    const [port, openPort] = freePorts(2);
    const firewall = await openFirewall(openPort, port);
    const transport = await openLanTransport({
      ...common,
      self: incarnation(),
      port,
      advertise: { host: '127.0.0.1', port: openPort },
      ...newGroup(),
      members,
    });
    t.after(() => Promise.all([transport.close(), firewall.refuse()]));
    const heard = hearing();
    transport.start(heard.listener);
    return { transport, firewall, ...heard };
  };
  const a = await join([]);
  const both = [a, await join([a.transport])];
  const connected = () => both.every(({ transport }) => transport.peers().length === 1);
  await until(connected, 'the connection');
  await Promise.all(both.map(({ firewall }) => firewall.refuse()));
  await until(() => both.every(({ events }) => events.includes('died peer/1: refused')), 'the refusals');
  await Promise.all(both.map(({ firewall }) => firewall.admit()));
  // Later than this, each would have forgotten the other one, and so its death.
  await waitFor('the connection after the fault', connected, FORGET_MS / 2);
});

/** Passes connections from one port on to another, or refuses them. */
async function openFirewall(from: number, to: number) {
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    const inside = connect(to, '127.0.0.1');
    for (const [end, other] of [
      [socket, inside],
      [inside, socket],
    ]) {
      sockets.add(end);
      end.on('error', () => {});
      end.on('close', () => {
        sockets.delete(end);
        other.destroy();
      });
      end.pipe(other);
    }
  });
  const admit = () => once(server.listen(from, '127.0.0.1'), 'listening');
  await admit();
  return {
    admit,
    async refuse() {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}
