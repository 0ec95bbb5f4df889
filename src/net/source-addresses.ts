// With `--host` or `--interface`, all traffic of a peer leaves from those addresses. A socket that the system binds by
// itself would take the address of the best route, and so reveal a machine behind its tunnel. Every place that opens a
// socket therefore asks this file for its local address.

import { lookup } from 'node:dns/promises';
import { networkInterfaces } from 'node:os';
import { untilAborted } from '../runtime/until-aborted.ts';
import { familyOf, formatIpv6, isLoopback, isWildcard, parseIp, withoutZone } from './address.ts';
import { isOwnAddress } from './address-kind.ts';
import { type InterfaceChoice, localInterfaces } from './discovery/local-interfaces.ts';

/** The only addresses from which traffic may leave the machine. Undefined lets the system choose. */
export type SourceAddresses = readonly string[] | undefined;

/** Where one connection goes, in the form that Node's `connect` takes. */
export interface Connection {
  readonly host: string;
  readonly localAddress?: string;
}

interface LookUp {
  /** Those of the host, if they are known. Otherwise the system's resolver is asked, which chooses its own source. */
  readonly addresses?: readonly { readonly address: string }[] | undefined;
  readonly signal: AbortSignal;
}

/** No source address reaches a destination. The message is a clause that says why. */
export class NoSourceError extends Error {
  override readonly name = 'NoSourceError';
}

export const LOOPBACK = { 4: '127.0.0.1', 6: '::1' } as const;
/** A sender calls thousands of machines in one turn, and listing the interfaces costs more than a datagram. */
const LIST_MS = 100;

/** `host` comes before `interfaces`. A wildcard names no address. */
export function chosenSources({ host, interfaces }: InterfaceChoice): SourceAddresses {
  return host === undefined || isWildcard(host) ? interfaces : [host];
}

/**
 * Returns the address to bind for a destination. Loopback never leaves the machine, so it works with any sources.
 * @param destination an IP address
 * @throws {NoSourceError}
 */
export function localAddressFor(sources: readonly string[], destination: string): string {
  const family = familyOf(destination)!;
  const ofFamily = sources.filter((source) => familyOf(source) === family);
  if (isLoopback(destination)) return ofFamily.find(isLoopback) ?? LOOPBACK[family];
  const suitable = ofFamily.filter((source) => !isLoopback(source) || isOwnAddress(destination));
  if (suitable.length === 0) {
    throw new NoSourceError(`this peer sends only from ${sources.join(' and ')}; change --host or --interface`);
  }
  const present = presentOf(suitable);
  if (present.length === 0) throw new NoSourceError(lossOf(suitable));
  if (present.length === 1) return present[0];
  const isOnLink = (host: string) => localInterfaces({ host }, listed).some((link) => link.reaches(destination));
  return present.find(isOnLink) ?? present[0];
}

/**
 * Connects to a host from a source address. Node tries only the first address of a name once a socket is bound, so this
 * tries the others.
 * @throws {NoSourceError}; the error of the look-up or of `connect`; the signal's reason
 */
export async function connectFrom<Result>(
  sources: SourceAddresses,
  host: string,
  connect: (connection: Connection) => Promise<Result>,
  { addresses, signal }: LookUp,
): Promise<Result> {
  if (sources === undefined) return await connect({ host });
  addresses ??= familyOf(host) ? [{ address: host }] : await untilAborted(lookup(host, { all: true }), signal);
  let failure: unknown;
  for (const { address } of addresses) {
    try {
      return await connect({ host: address, localAddress: localAddressFor(sources, address) });
    } catch (error) {
      if (error instanceof NoSourceError) failure ??= error;
      else if ((error as NodeJS.ErrnoException).syscall === 'connect') failure = error;
      else throw error;
    }
  }
  throw failure;
}

/** Says why nothing can leave the machine, if all source addresses are gone. */
export function sourceProblem(sources: SourceAddresses): string | undefined {
  return sources && presentOf(sources).length === 0 ? lossOf(sources) : undefined;
}

function lossOf(sources: readonly string[]): string {
  return `this machine does not have the address ${sources.join(' or ')} now; connect it again, or change --host or --interface`;
}

let listed: ReturnType<typeof networkInterfaces> = {};
let listedAtMs = Number.NEGATIVE_INFINITY;

/** The system would still send from the address of an interface that is down, through another interface. */
function presentOf(sources: readonly string[]): string[] {
  const present = sources.filter(isListed);
  // An address that has just returned must work at the first try.
  if (present.length > 0 && performance.now() - listedAtMs < LIST_MS) return present;
  listed = networkInterfaces();
  listedAtMs = performance.now();
  return sources.filter(isListed);
}

function isListed(source: string): boolean {
  // The list lacks most loopback addresses, such as 127.0.0.2.
  if (isLoopback(source)) return true;
  const plain = familyOf(source) === 6 ? formatIpv6(parseIp(withoutZone(source))!) : source;
  return Object.values(listed).some((addresses) => addresses?.some(({ address }) => address === plain));
}
