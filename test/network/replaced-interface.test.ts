import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { REJOIN_MS } from '../../src/net/discovery/keep-joined.ts';
import { openMulticastSocket } from '../../src/net/discovery/multicast-socket.ts';
import { openBatchedUdpSocket } from '../../src/net/udp/batched-udp-socket.ts';
import { openDgramUdpSocket } from '../../src/net/udp/dgram-udp-socket.ts';
import { openRequestSocket } from '../../src/peer/discovery/network/request-socket.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { findProgram } from '../harness/programs.ts';
import { missingForLan } from './lan.ts';
import { NetworkNamespace } from './network-namespace.ts';

const GROUP = '239.255.77.69';
const PORT = 6969;
const HERE = '10.69.0.1';
const THERE = '10.69.0.2';
/** More than Linux allows a socket, which are 20 by default. */
const REPLACEMENTS = 25;

test('sockets hear their multicast group again each time that their interface was replaced', {
  skip: missingForLan(),
}, async (t) => {
  const home = NetworkNamespace.current();
  const inside = NetworkNamespace.create();
  inside.enter();
  t.after(() => {
    home.enter();
    for (const namespace of [home, inside]) namespace.close();
  });
  plugIn();
  t.mock.timers.enable({ apis: ['setInterval'] });

  const heard = new Set<string>();
  const shared = { host: HERE, group: GROUP, port: PORT };
  const multicast = await openMulticastSocket({ ...shared, onDatagram: () => heard.add('multicast') });
  const [batched, dgram] = [openBatchedUdpSocket(shared), await openDgramUdpSocket(shared)];
  batched.start(() => heard.add('batched'));
  dgram.start(() => heard.add('dgram'));
  const requests = await openRequestSocket({ host: HERE, group: GROUP, onDatagram: () => {} });
  t.after(() => {
    for (const socket of [multicast, batched, dgram, requests]) socket.close();
  });

  const allHear = async () => {
    heard.clear();
    await using sender = createSocket('udp4');
    sender.bind(0, THERE);
    await once(sender, 'listening');
    sender.setMulticastInterface(THERE);
    // Otherwise the datagrams would arrive without crossing the interface.
    sender.setMulticastLoopback(false);
    await waitFor('all sockets to have joined the group', () => {
      sender.send('anyone?', PORT, GROUP);
      return heard.size === 3;
    });
  };
  await allHear();
  for (let count = 0; count < REPLACEMENTS; count++) {
    ip('link delete near');
    // An attempt while the interface is missing must do no harm.
    t.mock.timers.tick(REJOIN_MS);
    plugIn();
    t.mock.timers.tick(REJOIN_MS);
    await allHear();
  }

  // They can also send to the group again.
  const listener = createSocket({ type: 'udp4', reuseAddr: true });
  t.after(() => listener.close());
  listener.bind(PORT, GROUP);
  await once(listener, 'listening');
  listener.addMembership(GROUP, THERE);
  const sources = new Set<number>();
  listener.on('message', (_, { port }) => sources.add(port));
  await waitFor('the listener to hear them', () => {
    multicast.send(new Uint8Array(1));
    requests.send(new Uint8Array(1), { host: GROUP, port: PORT });
    return sources.has(multicast.port) && sources.has(requests.port);
  });
});

/** Connects two interfaces of this namespace by a cable. */
function plugIn(): void {
  ip(
    'link add near type veth peer name far',
    `address add ${HERE}/24 dev near`,
    `address add ${THERE}/24 dev far`,
    ...['near', 'far', 'lo'].map((device) => `link set ${device} up`),
  );
  // The sender's address belongs to this machine, which the kernel would take for a forgery.
  writeFileSync('/proc/sys/net/ipv4/conf/all/accept_local', '1');
}

function ip(...commands: string[]): void {
  const { status, stderr } = spawnSync(findProgram('ip')!, ['-batch', '-'], { input: commands.join('\n') });
  assert.equal(status, 0, `ip ${commands.join('; ')}: ${stderr}`);
}
