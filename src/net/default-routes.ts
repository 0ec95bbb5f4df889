import { readFileSync } from 'node:fs';
import { endianness } from 'node:os';

/** A route by which IPv4 packets leave for the internet. */
export interface DefaultRoute {
  readonly interfaceName: string;
  /** The address of the router; all zeros if the route needs none. */
  readonly gateway: Uint8Array;
}

/** Only Linux shows its routes in a file. Elsewhere this returns none. */
export function defaultRoutes(): DefaultRoute[] {
  return readTable()
    .split('\n')
    .map((row) => row.split('\t'))
    .filter(([, destination]) => destination === '00000000')
    .map(([interfaceName, , gateway]) => ({ interfaceName, gateway: addressOf(gateway) }));
}

function readTable(): string {
  try {
    return readFileSync('/proc/net/route', 'latin1');
  } catch {
    return '';
  }
}

/** The kernel prints the four bytes as one number of this machine. */
function addressOf(hex: string): Uint8Array {
  const bytes = Buffer.from(hex, 'hex');
  return endianness() === 'LE' ? bytes.reverse() : bytes;
}
