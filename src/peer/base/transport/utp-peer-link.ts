import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import type { Failure } from '../../../net/utp/connection.ts';
import type { UtpStream } from '../../../net/utp/utp-stream.ts';
import { type PeerLink, type PeerLinkEvents, PeerTransportError, WANTED_UNSENT_BYTES } from './peer-transport.ts';

/** Ask for more bytes at this level, so that the link never runs dry. */
const LOW_UNSENT_BYTES = WANTED_UNSENT_BYTES / 4;

const REASONS = {
  refused: 'the peer refused it',
  reset: 'the peer forgot it',
  unreachable: 'the peer cannot be reached any more',
  silent: 'the peer does not answer any more',
  bug: 'this program has a bug',
} as const;

/** A link over uTP (BEP 29). */
export class UtpPeerLink implements PeerLink {
  readonly remote: PeerEndpoint;
  readonly transport = 'utp';
  readonly #stream: UtpStream;
  /** `unsentBytes` has reached WANTED_UNSENT_BYTES. */
  #wasFull = false;
  /** Where the next bytes of this burst belong, and how many are there already. */
  #target: Uint8Array | undefined;
  #filled = 0;

  constructor(remote: PeerEndpoint, stream: UtpStream) {
    this.remote = remote;
    this.#stream = stream;
  }

  get incoming(): boolean {
    return this.#stream.isIncoming;
  }

  get isNearby(): boolean {
    return this.#stream.isNearby;
  }

  get unsentBytes(): number {
    return this.#stream.unsentBytes;
  }

  start(events: PeerLinkEvents): void {
    this.#stream.start({
      data: (bytes, from, to) => this.#pass(events, bytes, from, to),
      read: () => this.#endTarget(events),
      flushed: () => {
        if (!this.#wasFull || this.unsentBytes > LOW_UNSENT_BYTES) return;
        this.#wasFull = false;
        events.drained();
      },
      closed: (reason) => events.closed(reason && this.#errorFor(reason)),
    });
  }

  write(parts: readonly Uint8Array[], done?: () => void): void {
    this.#stream.write(parts, done);
    if (this.unsentBytes >= WANTED_UNSENT_BYTES) this.#wasFull = true;
  }

  pause(): void {
    this.#stream.pause();
  }

  resume(): void {
    this.#stream.resume();
  }

  close(): void {
    this.#stream.close();
  }

  /** Copies bytes to the target where they belong, if the receiver knows it. */
  #pass(events: PeerLinkEvents, bytes: Uint8Array, from: number, to: number): void {
    for (let at = from; at < to && !this.#stream.isClosed; ) {
      this.#target ??= events.target?.();
      if (!this.#target) {
        events.chunk(bytes.subarray(at, to));
        return;
      }
      const count = Math.min(this.#target.length - this.#filled, to - at);
      // The target is in shared memory: see `copyBytes`.
      Buffer.prototype.copy.call(bytes, this.#target, this.#filled, at, at + count);
      this.#filled += count;
      at += count;
      if (this.#filled === this.#target.length) this.#endTarget(events);
    }
  }

  /** Reports the bytes in their target. The target is valid only until other links are handled, which could fill it too. */
  #endTarget(events: PeerLinkEvents): void {
    const count = this.#filled;
    this.#target = undefined;
    this.#filled = 0;
    if (count > 0) events.filled?.(count);
  }

  #errorFor(reason: NonNullable<Failure>): PeerTransportError {
    return new PeerTransportError(
      'BROKEN',
      `the connection to ${formatEndpoint(this.remote)} broke: ${REASONS[reason]}`,
    );
  }
}
