import type { Connection, ConnectionEvents, Failure } from './connection.ts';

/** What happens on a stream, from `start` on. Never called inside the stream's own methods. */
export interface UtpStreamEvents {
  /** The next bytes are at `from` to `to`. They are valid during the call only. */
  data(bytes: Uint8Array, from: number, to: number): void;
  /** That was all for now. */
  read(): void;
  /** Queued bytes may have been sent: see `unsentBytes`. */
  flushed(): void;
  /** The stream has closed, from either side. No callback follows. */
  closed(reason: Failure): void;
}

/** What a stream needs from its socket. */
export interface StreamOwner {
  now(): number;
  /** Flushes the stream's connection soon after this turn, so that several writes share packets. */
  flushSoon(stream: UtpStream): void;
  /** Ends the stream because its own code or a callback has thrown. */
  crashed(stream: UtpStream, error: unknown): void;
}

/** A connection of a `UtpSocket`. */
export class UtpStream implements ConnectionEvents {
  readonly host: string;
  readonly port: number;
  readonly isIncoming: boolean;
  /** Resolves when the peer has accepted the connection, with the reason if it fails before that. */
  readonly ready: Promise<Failure | 'open'>;
  /** Where its socket finds it. */
  key = '';
  readonly #owner: StreamOwner;
  #connection: Connection | undefined;
  #events: UtpStreamEvents | undefined;
  #isPaused = false;
  #hadBug = false;
  /** Set once the stream has closed. */
  #end: { readonly reason: Failure } | undefined;
  #settle: (outcome: Failure | 'open') => void = () => {};

  constructor(owner: StreamOwner, host: string, port: number, isIncoming: boolean) {
    this.#owner = owner;
    this.host = host;
    this.port = port;
    this.isIncoming = isIncoming;
    this.ready = new Promise((resolve) => {
      this.#settle = resolve;
    });
  }

  /** The connection behind the stream. Only its socket uses it. */
  get connection(): Connection {
    return this.#connection!;
  }

  attach(connection: Connection): void {
    this.#connection = connection;
    // Nothing may be delivered before `start`.
    connection.pause();
  }

  /** True once `close` was called or the connection failed. Some bytes may still be on their way. */
  get isClosed(): boolean {
    return this.#end !== undefined;
  }

  get isNearby(): boolean {
    return this.connection.sender.isNearby;
  }

  get unsentBytes(): number {
    return this.connection.unsentBytes;
  }

  start(events: UtpStreamEvents): void {
    this.#events = events;
    if (this.#end) this.#reportClosed(this.#end.reason);
    else if (!this.#isPaused) this.resume();
  }

  /** Sends bytes, which must not change until `done`. */
  write(parts: readonly Uint8Array[], done?: () => void): void {
    this.connection.write(parts, done);
    this.#owner.flushSoon(this);
  }

  pause(): void {
    this.#isPaused = true;
    this.connection.pause();
  }

  resume(): void {
    this.#isPaused = false;
    if (!this.#events || this.#end) return;
    this.connection.resume();
    this.#owner.flushSoon(this);
  }

  /** Closes both directions. Little that is queued is still sent. Can be called twice. */
  close(): void {
    if (this.#end) return;
    this.connection.close(this.#owner.now());
    this.#finish(undefined);
    this.#owner.flushSoon(this);
  }

  // ---- Called by the socket and the connection ----

  /** Runs work that concerns only this stream, so that an error ends no other. */
  guard(work: () => void): void {
    try {
      work();
    } catch (error) {
      this.#owner.crashed(this, error);
    }
  }

  /**
   * Closes in order, because the peer's next packet could open a young connection again if we just forgot it. After a
   * second error, the connection itself may be broken, and is given up.
   */
  endAfterBug(): void {
    this.#finish('bug');
    const isRepeated = this.#hadBug;
    this.#hadBug = true;
    if (isRepeated) this.connection.abandon();
    else this.guard(() => this.connection.close(this.#owner.now()));
  }

  /** All packets of a burst have been handled, or all that waited for the reader. */
  read(): void {
    this.guard(() => this.#events?.read());
  }

  flushed(): void {
    if (!this.#end) this.#events?.flushed();
  }

  opened(): void {
    this.#settle('open');
  }

  data(bytes: Uint8Array, from: number, to: number): void {
    if (!this.#end) this.#events?.data(bytes, from, to);
  }

  /** A peer that sends nothing more does not read either: no BitTorrent client uses half-closed connections. */
  ended(): void {
    this.close();
  }

  failed(reason: Failure): void {
    this.#finish(reason);
  }

  #finish(reason: Failure): void {
    if (this.#end) return;
    this.#end = { reason };
    this.#settle(reason);
    if (this.#events) this.#reportClosed(reason);
  }

  #reportClosed(reason: Failure): void {
    queueMicrotask(() => this.guard(() => this.#events?.closed(reason)));
  }
}
