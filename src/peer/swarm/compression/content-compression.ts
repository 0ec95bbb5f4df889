import { formatInfoHash } from '../../../bittorrent/info-hash.ts';
import type { Block } from '../../../bittorrent/peer-wire.ts';
import type { DownloadStatus } from '../download-status.ts';
import type { RateLimiter } from '../exchange/rate-limiter.ts';
import type { Compressor } from './compressor.ts';
import type { Frame } from './frame-cache.ts';

/** What `ContentCompression` needs from the connections of its download. */
export interface CompressionOwner {
  readonly download: Pick<DownloadStatus, 'info'>;
  readonly sessions: ReadonlyMap<unknown, { readonly compression: { presumeSlow(): void } | undefined }>;
  readonly uploadLimiter: Pick<RateLimiter, 'bytesPerSecond'>;
  readonly downloadLimiter: Pick<RateLimiter, 'bytesPerSecond'>;
}

/** What the connections of one content have in common about compression. */
export class ContentCompression {
  /** The bytes that compression has kept off the network, of those received and of those sent. */
  savedDown = 0;
  savedUp = 0;
  readonly #owner: CompressionOwner;
  readonly #compressor: Compressor;
  #hasSlowLink = false;

  constructor(owner: CompressionOwner, compressor: Compressor) {
    this.#owner = owner;
    this.#compressor = compressor;
  }

  /** In bytes per second. */
  get uploadLimit(): number {
    return this.#owner.uploadLimiter.bytesPerSecond;
  }

  get downloadLimit(): number {
    return this.#owner.downloadLimiter.bytesPerSecond;
  }

  /** True once any link has proved slow. The links of one network are usually alike. */
  get hasSlowLink(): boolean {
    return this.#hasSlowLink;
  }

  slowLinkMeasured(): void {
    if (this.#hasSlowLink) return;
    this.#hasSlowLink = true;
    for (const { compression } of this.#owner.sessions.values()) compression?.presumeSlow();
  }

  /** See `Compressor.framesOf`. */
  framesOf(blocks: readonly Block[], bytes: Uint8Array, linkBytesPerSecond: number): Promise<Frame[]> {
    return this.#compressor.framesOf({ sha1: this.#sha1, blocks, bytes }, linkBytesPerSecond);
  }

  /** A needed block has arrived in compressed form, and was unpacked. */
  frameArrived(block: Block, frame: Uint8Array): void {
    this.savedDown += block.length - frame.length;
    if (this.#owner.sessions.size > 1) this.#compressor.keep(this.#sha1, block, frame);
  }

  get #sha1(): string {
    return formatInfoHash(this.#owner.download.info.infoHash);
  }
}
