// A socket on the wildcard address answers from whichever address it was asked at. So a peer with source addresses
// opens its port on each of them instead, and on loopback.

import { codeOf } from '../runtime/coded-error.ts';
import type { Scope } from '../runtime/scope.ts';
import { type AddressFamily, familyOf } from './address.ts';
import { POLL_MS } from './address-watch.ts';
import { LOOPBACK } from './source-addresses.ts';
import { type Closable, SocketSet } from './udp/socket-set.ts';

/** Free ports to try until one is free on all addresses. */
const PORT_TRIES = 10;
const IN_USE = /^(?:EADDRINUSE|ADDRESS_IN_USE)$/;

export interface SourcePort<Socket> extends Closable {
  readonly port: number;
  /** Returns undefined for an address that has had no socket yet. */
  on(host: string): Socket | undefined;
}

export interface SourcePortOptions<Socket> {
  readonly sources: readonly string[];
  readonly families: readonly AddressFamily[];
  /** 0 picks a free one. */
  readonly port: number;
  readonly open: (host: string, port: number) => Promise<Socket>;
  readonly scope: Scope;
}

/**
 * An address that the machine lacks gets its socket when it appears. A socket outlasts the loss of its address.
 * @throws the error of `open` if the port is taken, or if no address has a socket
 */
export async function openSourcePort<Socket extends Closable & { readonly port: number }>(
  options: SourcePortOptions<Socket>,
): Promise<SourcePort<Socket>> {
  for (let tries = 1; ; tries++) {
    try {
      return await openOnce(options);
    } catch (error) {
      if (!isInUse(error) || options.port !== 0 || tries === PORT_TRIES) throw error;
    }
  }
}

async function openOnce<Socket extends Closable & { readonly port: number }>(
  options: SourcePortOptions<Socket>,
): Promise<SourcePort<Socket>> {
  const { sources, families, open, scope } = options;
  const all = new Set([...sources, ...Object.values(LOOPBACK)]);
  const hosts = [...all].filter((host) => families.includes(familyOf(host)!));
  let { port } = options;
  const sockets = new SocketSet((host) => open(host, port));
  const failures: unknown[] = [];
  for (const host of hosts) {
    try {
      ({ port } = await sockets.add(host));
    } catch (error) {
      failures.push(error);
    }
  }
  if (failures.some(isInUse) || failures.length === hosts.length) {
    sockets.close();
    throw failures.find(isInUse) ?? failures[0];
  }
  const retry = failures.length > 0 ? scope.every(POLL_MS, () => void sockets.follow(hosts)).unref() : undefined;
  const close = () => {
    retry?.cancel();
    sockets.close();
  };
  return { port, on: (host) => sockets.get(host), close };
}

function isInUse(error: unknown): boolean {
  return IN_USE.test(codeOf(error) ?? '');
}
