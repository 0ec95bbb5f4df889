import { networkInterfaces } from 'node:os';
import { type AddressFamily, withoutZone } from '../address.ts';
import { endpointHost, writeEndpoint } from '../linux/socket-address.ts';

// A link-local IPv6 address means something only together with its interface. Text has that as a zone (`fe80::1%eth0`), and an endpoint
// as the number of the interface.

/** Where sockaddr_in6 has that number. */
const SCOPE_AT = 24;
/** Listing the interfaces costs more than sending a datagram. */
const READ_EVERY_MS = 2_000;

/** Like `writeEndpoint`, but keeps the zone. */
export function writeZonedEndpoint(
  bytes: Uint8Array,
  at: number,
  family: AddressFamily,
  host: string,
  port: number,
): void {
  writeEndpoint(bytes, at, family, host, port);
  if (family === 4 || !host.includes('%')) return;
  const zone = host.slice(withoutZone(host).length + 1);
  const scope = zones().find(({ name }) => name === zone)?.scope ?? Number(zone);
  new DataView(bytes.buffer, bytes.byteOffset).setUint32(at + SCOPE_AT, scope, true);
}

/** Like `endpointHost`, but with the zone as Node writes it. */
export function zonedHost(bytes: Uint8Array, at: number, family: AddressFamily): string {
  const host = endpointHost(bytes, at, family);
  const scope = family === 4 ? 0 : new DataView(bytes.buffer, bytes.byteOffset).getUint32(at + SCOPE_AT, true);
  if (scope === 0) return host;
  const name = process.platform === 'win32' ? undefined : zones().find((each) => each.scope === scope)?.name;
  return `${host}%${name ?? scope}`;
}

let known: readonly { readonly name: string; readonly scope: number }[] = [];
let readAtMs = Number.NEGATIVE_INFINITY;

function zones(): typeof known {
  if (performance.now() - readAtMs < READ_EVERY_MS) return known;
  readAtMs = performance.now();
  known = Object.entries(networkInterfaces()).flatMap(([name, addresses = []]) =>
    addresses.flatMap(({ scopeid }) => (scopeid ? { name, scope: scopeid } : [])),
  );
  return known;
}
