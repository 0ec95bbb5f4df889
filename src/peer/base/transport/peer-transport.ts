import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { CodedError } from '../../../runtime/coded-error.ts';

/**
 * Carries bytes between peers over TCP, uTP or memory. This file says what an implementation must guarantee;
 * `peer-transport.conformance.ts` tests it.
 */
export interface PeerTransport {
  /**
   * Opens a link to a peer.
   * @throws {PeerTransportError} UNREACHABLE, TIMED_OUT, or ABORTED if `signal` aborts
   */
  connect(endpoint: PeerEndpoint, options?: ConnectOptions): Promise<PeerLink>;
  /**
   * Accepts links from peers until the listener is closed. `onLink` must call `start` on the link before it returns or
   * soon after. Nothing is read until then, and nothing is lost.
   * @param port 0 chooses a free port
   * @throws {PeerTransportError} ADDRESS_IN_USE, CANNOT_LISTEN
   */
  listen(host: string, port: number, onLink: (link: PeerLink) => void): Promise<PeerListener>;
  /**
   * Sends one datagram from the port that listens to the port on which a peer listens. A firewall on this machine then
   * takes that peer's uTP packets for replies, and admits them for at least 30 s. Missing if the transport has no UDP.
   * @param endpoint its host is an IP address
   */
  admit?(endpoint: PeerEndpoint): void;
  /** Calls the listener when such a datagram of another peer arrives. There is one listener at a time. */
  onAdmitted?(listener: (by: PeerEndpoint) => void): void;
  /** Reports that a link to this address delivered nothing. For a while, `connect` tries the other transport first. */
  avoid?(endpoint: PeerEndpoint, transport: TransportName | undefined): void;
}

/** How bytes travel between peers. */
export type TransportName = 'tcp' | 'utp';

export interface ConnectOptions {
  /** The content that the connection is for, 20 bytes. Only encryption needs it. */
  readonly infoHash?: Uint8Array;
  /** Default: CONNECT_TIMEOUT_MS. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal;
  /**
   * Is called if the machine says that nothing listens on the TCP port, even while another way is still being tried.
   */
  readonly onRefused?: () => void;
}

export const CONNECT_TIMEOUT_MS = 10_000;
/** Stop writing to a link that holds this many unsent bytes until it calls `drained`. */
export const WANTED_UNSENT_BYTES = 1024 * 1024;

export interface PeerListener {
  readonly host: string;
  readonly port: number;
  /** Accepts no more links; existing ones stay open. Can be called twice. */
  close(): Promise<void>;
}

/**
 * Callbacks for what happens on a link, from `start` on. They never run inside a call of the link's own methods, and
 * may call all of them. If one throws, a link over a real network closes and reports the bug.
 */
export interface PeerLinkEvents {
  /** Receives the next bytes, in order. The receiver may change them. The link reuses the memory after the call. */
  chunk(bytes: Uint8Array): void;
  /**
   * Returns where the next bytes belong, if that is known and worth it. A link that supports this writes them there and
   * reports their number with `filled`. Other links pass them to `chunk`.
   */
  target?(): Uint8Array | undefined;
  /** The next `count` bytes were written to the last result of `target`. */
  filled?(count: number): void;
  /** The link has room again, after `unsentBytes` had reached WANTED_UNSENT_BYTES. */
  drained(): void;
  /** The link has closed, from either side. No callback follows. */
  closed(error: PeerTransportError | undefined): void;
}

/** Bytes of an open file that are in the page cache. */
export interface FileRange {
  /** The file descriptor, which must stay open during the call. */
  readonly file: number;
  readonly offset: number;
  readonly length: number;
}

/** A connection to one peer. */
export interface PeerLink {
  readonly remote: PeerEndpoint;
  /** True if the peer connected to us. */
  readonly incoming: boolean;
  /** Undefined for links inside this process. */
  readonly transport?: TransportName | undefined;
  /** True if the peer is on our link, or answers quickly (`net/nearby.ts`). It may become true later. */
  readonly isNearby: boolean;
  /** True if all bytes are encrypted. */
  readonly isEncrypted?: boolean;
  /** Bytes that `write` accepted and the link has not sent yet. */
  readonly unsentBytes: number;
  /** Bytes that have arrived. Defined if the link may hold them back for long, as TLS does until a record is whole. */
  readonly arrivedBytes?: number;
  /** Starts reading. Call it once. */
  start(events: PeerLinkEvents): void;
  /**
   * Sends bytes in order, without copying them: they must not change until `done`. The link calls `done` once, during
   * the call or later, even if it closes before the bytes are sent. A closed link sends nothing. There is no limit, but
   * writing more than WANTED_UNSENT_BYTES ahead wastes memory.
   * @param done apart from running during this call, it follows the rules of `PeerLinkEvents`
   */
  write(parts: readonly Uint8Array[], done?: () => void): void;
  /**
   * Sends `head`, then as many bytes of the file as the system accepts immediately, without reading them into this
   * process. Not all links support this.
   * @returns the number of file bytes sent; send the rest with `write`. Undefined if nothing was sent, not even the
   * head.
   */
  readonly sendFile?: ((head: Uint8Array, range: FileRange) => number | undefined) | undefined;
  /** Stops reading until `resume`, which slows the peer down. A chunk that was already read may still arrive. */
  pause(): void;
  resume(): void;
  /** Closes both directions; unsent bytes may be lost. Can be called twice. */
  close(): void;
}

/** Names a link for the log, such as `connection to 192.0.2.1:6881 over tcp`. */
export function describeLink({ incoming, remote, transport }: PeerLink): string {
  return `connection ${incoming ? 'from' : 'to'} ${formatEndpoint(remote)} over ${transport ?? 'memory'}`;
}

export type PeerTransportErrorCode =
  'UNREACHABLE' | 'TIMED_OUT' | 'ABORTED' | 'ADDRESS_IN_USE' | 'CANNOT_LISTEN' | 'BROKEN';

export class PeerTransportError extends CodedError<PeerTransportErrorCode> {
  override readonly name = 'PeerTransportError';
}
