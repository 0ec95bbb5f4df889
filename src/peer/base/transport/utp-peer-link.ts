import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import type { Failure } from '../../../net/utp/connection.ts';
import type { UtpStream } from '../../../net/utp/utp-stream.ts';
import { BurstReceiver } from './burst-receiver.ts';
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
    const receiver = new BurstReceiver(events, () => this.#stream.isClosed);
    this.#stream.start({
      data: (bytes, from, to) => receiver.add(bytes, from, to),
      read: () => receiver.flush(),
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

  #errorFor(reason: NonNullable<Failure>): PeerTransportError {
    return new PeerTransportError(
      'BROKEN',
      `the connection to ${formatEndpoint(this.remote)} broke: ${REASONS[reason]}`,
    );
  }
}
