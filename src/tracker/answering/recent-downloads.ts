import type { Announce } from './announce.ts';

/** Downloads to remember. The oldest are forgotten first. */
export const MAX_DOWNLOADS = 10_000;

/**
 * Counts a download once, although a peer may report it from several addresses: over IPv4 and IPv6, over loopback and the network.
 * The tables see these as different peers. Only the master remembers this, so a download that completes during a failover may
 * still count twice.
 */
export class RecentDownloads {
  /** The IP address that reported a download first, by content, peer ID and port. Oldest first. */
  readonly #first = new Map<string, string>();

  /** Returns true if a `completed` announce counts. A repeated one from the same address does too: its first copy may be lost. */
  counts({ infoHash, peerId, address, family }: Announce): boolean {
    // Clients that send no peer ID cannot be told apart.
    if (peerId.every((byte) => byte === 0)) return true;
    const ipBytes = family === 4 ? 4 : 16;
    const ip = text(address.subarray(0, ipBytes));
    const download = text(infoHash) + text(peerId) + text(address.subarray(ipBytes, ipBytes + 2));
    const first = this.#first.get(download);
    if (first !== undefined) return first === ip;
    this.#first.set(download, ip);
    if (this.#first.size > MAX_DOWNLOADS) this.#first.delete(this.#first.keys().next().value as string);
    return true;
  }
}

function text(bytes: Uint8Array): string {
  return String.fromCharCode(...bytes);
}
