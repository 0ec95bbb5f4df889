// Files of equal names show by their folder where they come from. A stranger chose the name of that folder.

import { familyOf } from '../../net/address.ts';
import { RecentMap } from '../../runtime/recent-map.ts';

export const MAX_SENDER_CHARACTERS = 50;

export interface Sender {
  /** Its name, as it claims. */
  readonly from: string;
  readonly host: string;
}

/**
 * Gives each sender one address. It calls over IPv4 and IPv6, and its offers take the way that has answered first. A
 * machine that sends several files would thus look like two namesakes.
 */
export class SenderAddresses {
  /** By the `run` of a call, in hex. */
  readonly #ipv4: RecentMap<string, string>;
  /** The last `run` from each IPv6 address. */
  readonly #runs: RecentMap<string, string>;

  /** @param most number of senders to remember */
  constructor(most: number) {
    this.#ipv4 = new RecentMap(most);
    this.#runs = new RecentMap(most);
  }

  /** Takes note of a call. */
  noteCall(run: Uint8Array, host: string): void {
    const key = Buffer.from(run).toString('hex');
    if (familyOf(host) === 4) this.#ipv4.set(key, this.#ipv4.get(key) ?? host);
    else this.#runs.set(host, key);
  }

  /** Replaces an IPv6 address with the first IPv4 address that has sent the same call, if any. */
  of(host: string): string {
    return this.#ipv4.get(this.#runs.get(host) ?? '') ?? host;
  }
}

export function folderOfSender(name: string): string {
  const harmless = [...name.replace(/[^\p{L}\p{N}._-]/gu, '_')].slice(0, MAX_SENDER_CHARACTERS).join('');
  // Windows drops a dot at the end.
  return `from-${harmless.replace(/\.$/, '_')}`;
}

/** Returns a folder that none of the other senders gets. Clones have the same name, and so has an impostor. */
export function folderAmong({ from, host }: Sender, others: readonly Sender[]): string {
  const folder = folderOfSender(from);
  const hasNamesake = others.some(
    (other) => other.host !== host && folderOfSender(other.from).toLowerCase() === folder.toLowerCase(),
  );
  return hasNamesake ? `${folder}-${host.replace(/[^\w.]/g, '_')}` : folder;
}
