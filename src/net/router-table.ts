// What the system knows about the router behind each network card. Linux shows most of it in files. The rest comes
// from the system's own programs, which take some milliseconds, and so run only on request.

import { execFileSync } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { readFileSync } from 'node:fs';
import { SocketAddress } from 'node:net';
import type { NetworkInterfaceInfo } from 'node:os';
import { familyOf } from './address.ts';
import { defaultRoutes } from './default-routes.ts';

/** RFC 863: whatever arrives there is thrown away. */
const DISCARD_PORT = 9;
const PROGRAM_MS = 2_000;
/** macOS leaves out leading zeros, and Windows writes hyphens. */
const MAC = /(?<=\s)[0-9a-f]{1,2}(?:[:-][0-9a-f]{1,2}){5}(?=\s|$)/i;
/** ATF_COM of linux/if_arp.h. */
const ARP_COMPLETE = 0x2;

export interface Card {
  readonly name: string;
  readonly addresses: readonly NetworkInterfaceInfo[];
}

export interface Router {
  /** Its IP address, without a zone. */
  readonly host: string;
  /** Its hardware address; undefined while the neighbour table lacks it. */
  readonly mac: string | undefined;
}

export interface RouterTable {
  /**
   * Returns the routers of the cards' default routes, by the name of the card. IPv4 is preferred.
   * @param runsPrograms if false, what programs have printed before still counts
   */
  read(cards: readonly Card[], runsPrograms: boolean): Map<string, Router>;
  /** Returns a text that changes whenever the card loses its link, even if its addresses stay. */
  linkChanges(card: string): string;
  /** Makes the system ask for the hardware address of a router. @param source an address of the card, in the router's family */
  resolve(router: Router, card: string, source: string): void;
}

/** Returns what a program prints; nothing if it fails. */
type Run = (program: string, ...args: string[]) => string;

export function systemRouterTable(): RouterTable {
  const printed = new Map<string, string>();
  const read: RouterTable['read'] = (cards, runsPrograms) => {
    if (runsPrograms) printed.clear();
    const run: Run = (...command) => {
      const key = command.join(' ');
      if (!printed.has(key)) printed.set(key, outputOf(...command));
      return printed.get(key)!;
    };
    return process.platform === 'linux' ? linuxRouters(cards, run) : routersByNetstat(cards, run, process.platform);
  };
  return { read, linkChanges: (card) => linuxFile(`/sys/class/net/${card}/carrier_changes`), resolve };
}

function linuxRouters(cards: readonly Card[], run: Run): Map<string, Router> {
  const routers = new Map<string, Router>();
  const neighbours = rowsOf(linuxFile('/proc/net/arp'));
  for (const { interfaceName: card, gateway } of defaultRoutes()) {
    const host = gateway.join('.');
    if (host === '0.0.0.0' || routers.has(card)) continue;
    const [, , flags, mac] = neighbours.find((row) => row[0] === host && row[5] === card) ?? [];
    routers.set(card, { host, mac: Number(flags) & ARP_COMPLETE ? mac : undefined });
  }
  if (cards.every(({ name }) => routers.has(name))) return routers;
  for (const [, prefixLength, , , nextHop, , , , , card] of rowsOf(linuxFile('/proc/net/ipv6_route'))) {
    if (prefixLength !== '00' || /^0+$/.test(nextHop) || routers.has(card)) continue;
    const host = new SocketAddress({ address: nextHop.match(/.{4}/g)!.join(':'), family: 'ipv6' }).address;
    routers.set(card, { host, mac: macIn(run('ip', '-6', 'neigh', 'show', 'to', host, 'dev', card)) });
  }
  return routers;
}

/** For macOS, the BSDs and Windows, and only IPv4. A row of Windows names the card by its address. */
export function routersByNetstat(cards: readonly Card[], run: Run, platform: NodeJS.Platform): Map<string, Router> {
  const routers = new Map<string, Router>();
  for (const row of rowsOf(run('netstat', '-rn'))) {
    const isWindows = platform === 'win32';
    const isDefault = isWindows ? row[0] === '0.0.0.0' && row[1] === '0.0.0.0' : row[0] === 'default';
    const [host = '', ...rest] = row.slice(isWindows ? 2 : 1);
    const isMeant = ({ name, addresses }: Card) =>
      rest.includes(name) || addresses.some(({ address }) => address === rest[0]);
    const card = isDefault && familyOf(host) === 4 ? cards.find(isMeant) : undefined;
    if (!card || routers.has(card.name)) continue;
    const entry = isWindows ? run('arp', '-a', host, '-N', rest[0]) : run('arp', '-n', '-i', card.name, host);
    routers.set(card.name, { host, mac: macIn(entry) });
  }
  return routers;
}

/** An empty datagram is the only way to fill the neighbour table without privileges. */
function resolve({ host }: Router, card: string, source: string): void {
  const isIpv4 = familyOf(host) === 4;
  const socket = createSocket(isIpv4 ? 'udp4' : 'udp6').unref();
  // The router then stays unknown, and the caller asks again.
  socket.once('error', () => socket.close());
  const withZone = (address: string) => (isIpv4 ? address : `${address}%${card}`);
  socket.bind(0, withZone(source), () => socket.send('', DISCARD_PORT, withZone(host), () => socket.close()));
}

function macIn(text: string): string | undefined {
  const bytes = MAC.exec(text)?.[0].toLowerCase().split(/[:-]/);
  const mac = bytes?.map((byte) => byte.padStart(2, '0')).join(':');
  // Windows shows a neighbour that does not answer with zeros.
  return mac === '00:00:00:00:00:00' ? undefined : mac;
}

function rowsOf(table: string): string[][] {
  return table.split('\n').map((row) => row.trim().split(/\s+/));
}

function linuxFile(path: string): string {
  try {
    return process.platform === 'linux' ? readFileSync(path, 'latin1') : '';
  } catch {
    // A sandbox hides it, or the card has just been removed.
    return '';
  }
}

function outputOf(program: string, ...args: string[]): string {
  // A service may have a short PATH.
  const env = process.platform === 'win32' ? process.env : { PATH: `/usr/sbin:/sbin:/usr/bin:${process.env.PATH}` };
  try {
    return execFileSync(program, args, {
      env,
      encoding: 'latin1',
      stdio: 'pipe',
      timeout: PROGRAM_MS,
      windowsHide: true,
    });
  } catch {
    // The program is missing, or has no such entry.
    return '';
  }
}
