import { EVENT_STARTED } from '../../bittorrent/bep15.ts';
import type { AddressFamily } from '../../net/address.ts';

/**
 * An announce received by UDP or HTTP. Each front end reuses a single object for all requests, so that nothing is allocated per
 * request.
 */
export class Announce {
  readonly infoHash = new Uint8Array(20);
  /** The same bytes, as the table takes them. */
  readonly infoHashWords = new Int32Array(this.infoHash.buffer);
  /** By UDP, valid only if nothing is left. */
  readonly peerId = new Uint8Array(20);
  /** The peer's compact address: the sender's IP address and the announced port. Uses 6 or 18 bytes. */
  readonly address = new Uint8Array(18);
  /** The same bytes, as the table takes them. */
  readonly addressWords = new Uint16Array(this.address.buffer);
  family: AddressFamily = 4;
  /** One of the EVENT_ constants of BEP 15. */
  event = 0;
  /** Bytes still to download. */
  left = 0;
  /** The number of peers requested; negative if the client leaves it to the tracker. */
  numWant = -1;
  /** The name of the content in UTF-8, if the peer reported it. */
  name: Uint8Array | undefined = undefined;
  /** The size of the content in bytes, or UNKNOWN_SIZE if the peer did not report it. */
  size = 0;
  /** The peer's publication of the content, if it sent one. The signature is not checked yet. */
  publication: Uint8Array | undefined = undefined;

  /** Whether a leecher begins. If it is listed already, it may have learned only now how much it lacks. */
  get startsDownload(): boolean {
    return this.event === EVENT_STARTED && this.left !== 0;
  }

  /** A number below LOTS that looks random, and is always the same for this peer of this content. */
  get lot(): number {
    const { infoHashWords, addressWords } = this;
    const port = this.family === 4 ? 2 : 8;
    return Math.imul(infoHashWords[4] ^ (addressWords[port - 1] << 16) ^ addressWords[port], 0x9e37_79b1) >>> 16;
  }
}

export const LOTS = 1 << 16;
