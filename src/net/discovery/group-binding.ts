import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { BlockList, isIPv6 } from 'node:net';
import { networkInterfaces } from 'node:os';
import { withoutZone } from '../address.ts';

// How a socket listens to a multicast group or to broadcasts.
//
// On Linux it binds to that address, and so receives nothing else. Windows refuses such a bind, and macOS refuses to
// send from such a socket. There it binds to the wildcard address, which has three consequences:
//
// - It also receives broadcasts to its port, so these need no socket of their own.
// - Anybody who can reach this machine can reach it, even if the user chose loopback. `senderFilter` drops those
//   datagrams.
// - It overlaps with sockets that use the same port on one address, as instances do by default. See `mustSharePorts`.

/** Returns whether sockets bind to the address of their group, and not to the wildcard address. */
export function bindsToGroups(): boolean {
  return process.platform === 'linux';
}

/** Returns the address to bind to, in order to receive what is sent to a multicast or broadcast address. */
export function listeningAddress(group: string): string {
  if (bindsToGroups()) return group;
  return isIPv6(group) ? '::' : '0.0.0.0';
}

/**
 * Returns a function that tells whether a group's socket must accept a sender. On the wildcard address, it accepts only
 * the networks of its interface. Our datagrams to groups never pass a router.
 * @param host an address of the interface
 */
export function senderFilter(host: string): (sender: string) => boolean {
  if (bindsToGroups()) return () => true;
  let networks = new BlockList();
  let readAtMs = Number.NEGATIVE_INFINITY;
  return (sender) => {
    if (performance.now() - readAtMs > READ_NETWORKS_MS) {
      readAtMs = performance.now();
      networks = networksBeside(host) ?? networks;
    }
    return contains(networks, sender);
  };
}

/**
 * Returns whether a socket on one address needs `reuseAddr`, so that sockets of groups can use the same port. Windows
 * does not require that, and there the option would let other users take over the port.
 * @param port 0 is never shared, because the system could then choose a port that is in use
 */
export async function mustSharePorts(port: number): Promise<boolean> {
  if (bindsToGroups() || port === 0) return false;
  const ofGroup = createSocket({ type: 'udp4', reuseAddr: true });
  const own = createSocket('udp4');
  try {
    await bind(ofGroup, '0.0.0.0', 0);
    return await bind(own, '127.0.0.1', ofGroup.address().port).then(
      () => false,
      () => true,
    );
  } finally {
    ofGroup.close();
    own.close();
  }
}

/** An interface can get other addresses at any time. */
const READ_NETWORKS_MS = 2_000;

async function bind(socket: Socket, address: string, port: number): Promise<void> {
  socket.bind({ address, port, exclusive: true });
  await once(socket, 'listening');
}

/**
 * Returns the networks of the interface with this address; undefined if it is unplugged, or the system does not tell
 * now.
 */
function networksBeside(host: string): BlockList | undefined {
  let interfaces: ReturnType<typeof networkInterfaces>;
  try {
    interfaces = networkInterfaces();
  } catch {
    return undefined;
  }
  const all = Object.values(interfaces).map((addresses = []) => {
    const networks = new BlockList();
    for (const { address, cidr } of addresses) {
      if (cidr !== null) networks.addSubnet(address, Number(cidr.split('/')[1]), typeOf(address));
    }
    return { networks, hasHost: addresses.some(({ address }) => address === withoutZone(host)) };
  });
  // The list lacks some addresses that can be used, such as 127.0.0.2.
  return (all.find(({ hasHost }) => hasHost) ?? all.find(({ networks }) => contains(networks, host)))?.networks;
}

function contains(networks: BlockList, address: string): boolean {
  return networks.check(withoutZone(address), typeOf(address));
}

function typeOf(address: string): 'ipv4' | 'ipv6' {
  return address.includes(':') ? 'ipv6' : 'ipv4';
}
