import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { type NetworkInterfaceInfo, networkInterfaces } from 'node:os';
import { formatIpv4, parseIp } from '../address.ts';

// A docked laptop is in one network twice, by Wi-Fi and by cable. All its unicast leaves from the card that the routes
// prefer. If it also spoke from the other card, neighbours would open their firewalls for an address that never sends.

/** Any port will do: connecting a UDP socket only looks up the route, and sends nothing. */
const DISCARD_PORT = 9;

/**
 * Returns the addresses of each card whose IPv4 networks are all reached through another card.
 * @param used addresses of the cards that may be used. Only these can take the place of another
 */
export async function bypassedAddresses(
  used: readonly string[],
  all = networkInterfaces(),
  sourceOf = sourceTowards,
): Promise<string[]> {
  const cards = Object.values(all).flatMap((card = []) =>
    card.some(({ address }) => used.includes(address)) ? [card] : [],
  );
  const bypassed = cards.map(async (card) => {
    const others = cards.flatMap((other) => (other === card ? [] : other.filter(isIpv4)));
    const isBypassed = async (own: NetworkInterfaceInfo) => {
      const twins = others.filter((other) => networkOf(other) === networkOf(own)).map(({ address }) => address);
      const neighbour = twins.length > 0 ? neighbourOf(own, twins) : undefined;
      const source = neighbour && (await sourceOf(neighbour));
      return source !== own.address && twins.some((twin) => twin === source);
    };
    const verdicts = await Promise.all(card.filter(isIpv4).map(isBypassed));
    return verdicts.length > 0 && verdicts.every(Boolean) ? card.map(({ address }) => address) : [];
  });
  return (await Promise.all(bypassed)).flat();
}

function isIpv4({ family }: NetworkInterfaceInfo): boolean {
  return family === 'IPv4';
}

function networkOf({ address, netmask }: NetworkInterfaceInfo): string {
  const mask = parseIp(netmask)!;
  return `${formatIpv4(parseIp(address)!.map((byte, i) => byte & mask[i]))}/${netmask}`;
}

/** Returns an address that another machine in the network could have. */
function neighbourOf(own: NetworkInterfaceInfo, twins: readonly string[]): string | undefined {
  const first = parseIp(networkOf(own).split('/')[0])!;
  return Array.from({ length: twins.length + 2 }, (_, i) => formatIpv4(first.with(3, first[3] + 1 + i))).find(
    (address) => address !== own.address && !twins.includes(address),
  );
}

/** Returns the address from which datagrams to a host leave; undefined without a route. */
export async function sourceTowards(host: string): Promise<string | undefined> {
  const socket = createSocket('udp4');
  try {
    socket.connect(DISCARD_PORT, host);
    await once(socket, 'connect');
    return socket.address().address;
  } catch {
    return undefined;
  } finally {
    socket.close();
  }
}
