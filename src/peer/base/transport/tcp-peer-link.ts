import { Socket, type SocketConstructorOpts } from 'node:net';
import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import type * as StreamCalls from '../../../net/linux/stream-calls.ts';
import { hasBatchedCalls } from '../../../net/platform.ts';
import { descriptorOf, withOptions } from '../../../net/tcp/socket-handle.ts';
import { TcpDistance } from '../../../net/tcp/tcp-distance.ts';
import type { Logger } from '../../../runtime/logger.ts';
import type { Environment } from '../../../runtime/scope.ts';
import { guardEvents, guardLink } from './link-guard.ts';
import {
  type FileRange,
  type PeerLink,
  type PeerLinkEvents,
  PeerTransportError,
  WANTED_UNSENT_BYTES,
} from './peer-transport.ts';

/** The most that one read returns. */
const READ_BUFFER_BYTES = 256 * 1024;

/**
 * On POSIX, each read is handled before the next one begins, so all sockets of a thread can share one buffer. Windows fills
 * buffers in the background.
 */
const sharedBuffer = process.platform === 'win32' ? undefined : new Uint8Array(READ_BUFFER_BYTES);
const WINDOWS_BUFFER_BYTES = 64 * 1024;
/** Read buffer for Node if `LinkCalls` reads the rest: just enough to learn where the following bytes belong. */
const HEAD_BUFFER_BYTES = 16 * 1024;
/** Read between two long blocks: enough for the header of the next one, and few of its bytes, as those would need a copy. */
const BLOCK_HEAD_BYTES = 512;
/** The most to read from one link before the others get their turn. */
const READ_TURN_BYTES = 4 * 1024 * 1024;
/** Above this number of parts, let Node send them with one call. */
const MOST_PARTS = 4;
/** Load the native calls (about 15 ms) only after a link has moved this much data. */
const CALLS_FROM_BYTES = 1024 * 1024;

type LinkCalls = typeof StreamCalls;

/** Loaded for the first link that moves much data. Undefined if the system does not support these calls. */
let calls: LinkCalls | undefined;
let isLoading = false;

async function loadCalls(): Promise<void> {
  if (isLoading) return;
  isLoading = true;
  calls = await import('../../../net/linux/stream-calls.ts').catch(() => undefined);
}

/**
 * A link over a Node socket, which handles connecting, waiting and closing. If the system has calls for it, data that can be sent
 * or read immediately bypasses Node's streams.
 */
export class TcpPeerLink implements PeerLink {
  readonly remote: PeerEndpoint;
  readonly incoming: boolean;
  readonly transport = 'tcp';
  readonly socket: Socket;
  readonly #logger: Logger;
  readonly #distance: TcpDistance;
  #events: PeerLinkEvents | undefined;
  #closed = false;
  #paused = false;
  /** True if the previous bytes were written to their target, so that a header comes next. */
  #wasFilled = false;
  #movedBytes = 0;
  #error: Error | undefined;

  /** @param accepted the paused socket of an incoming connection. Without it, the caller must connect `socket` */
  constructor(remote: PeerEndpoint, accepted: Socket | undefined, { clock, logger }: Environment) {
    this.#logger = logger;
    this.remote = remote;
    this.incoming = accepted !== undefined;
    const options: SocketConstructorOpts & { highWaterMark: number } = {
      highWaterMark: WANTED_UNSENT_BYTES,
      onread: {
        buffer: readBuffer(),
        callback: (length, bytes) => {
          this.#receive(bytes.subarray(0, length));
          this.#moved(length);
          if (length === bytes.length) this.#readOn();
          return true;
        },
      },
    };
    this.socket = accepted ? (withOptions(accepted, options) ?? accepted) : new Socket(options);
    this.#distance = new TcpDistance(this.socket, clock);
    this.socket.once('connectionAttempt', () => this.#distance.asked());
    this.socket.once('connect', () => this.#distance.answered());
    // Read nothing before `start`.
    this.socket.pause();
    if (this.socket === accepted) accepted.on('data', (bytes: Buffer) => this.#receive(bytes));
    this.socket.on('error', (error) => {
      this.#error = error;
    });
    this.socket.on('drain', () => this.#events?.drained());
    // A peer that closed its sending side will request nothing more, so close the connection.
    this.socket.on('end', () => this.socket.destroy());
    this.socket.on('close', () => this.#end());
  }

  get isNearby(): boolean {
    return this.#distance.isNearby;
  }

  get unsentBytes(): number {
    return this.socket.writableLength;
  }

  start(events: PeerLinkEvents): void {
    this.#events = guardEvents(this, this.#logger, events);
    if (this.socket.closed) queueMicrotask(() => this.#end());
    else if (!this.#paused) this.socket.resume();
  }

  write(parts: readonly Uint8Array[], done?: () => void): void {
    let isDone = false;
    const finish = () => {
      if (isDone || !done) return;
      isDone = true;
      guardLink(this, this.#logger, done);
    };
    if (this.socket.destroyed || parts.length === 0) {
      queueMicrotask(finish);
      return;
    }
    this.#distance.asked();
    const left = this.#sendParts(parts);
    if (left.length > 0) {
      this.socket.cork();
      for (const [i, part] of left.entries()) {
        // Node also calls back, with an error, if the socket is destroyed first.
        if (done && i === left.length - 1) this.socket.write(part, finish);
        else this.socket.write(part);
      }
      this.socket.uncork();
    }
    // The kernel already has all of it, but Node would call back only after this turn.
    if (this.socket.writableLength === 0) finish();
  }

  sendFile(head: Uint8Array, { file, offset, length }: FileRange): number | undefined {
    const fd = this.#freeDescriptor();
    if (!calls || fd === undefined) return undefined;
    const sent = calls.sendNow(fd, head, true);
    if (sent <= 0) return undefined;
    if (sent < head.length) {
      this.socket.write(head.slice(sent));
      return 0;
    }
    return calls.sendFileNow(fd, file, offset, length);
  }

  pause(): void {
    this.#paused = true;
    this.socket.pause();
  }

  resume(): void {
    this.#paused = false;
    if (this.#events) this.socket.resume();
  }

  close(): void {
    this.socket.destroy();
  }

  #receive(bytes: Uint8Array): void {
    this.#distance.answered();
    if (!this.socket.destroyed) this.#events?.chunk(bytes);
  }

  /** Reads the bytes after those that Node read, until none are left. */
  #readOn(): void {
    const fd = descriptorOf(this.socket);
    if (!calls || fd === undefined || !this.#events) return;
    const events = this.#events;
    for (let bytes = 0; bytes < READ_TURN_BYTES && !this.#paused && !this.#closed && !this.socket.destroyed;) {
      const target = events.target?.();
      // If that closed the link, the descriptor may already belong to another file.
      if (this.socket.destroyed) return;
      const into = target ?? (this.#wasFilled ? blockHead : sharedBuffer!);
      const count = calls.receiveNow(fd, into);
      // Node detects the end of the stream and errors.
      if (count <= 0) return;
      this.#wasFilled = target !== undefined;
      if (target) events.filled?.(count);
      else events.chunk(into.subarray(0, count));
      if (count < into.length) return;
      bytes += count;
    }
  }

  /** Sends what the system accepts immediately. @returns the rest */
  #sendParts(parts: readonly Uint8Array[]): readonly Uint8Array[] {
    const fd = this.#freeDescriptor();
    if (!calls || fd === undefined || parts.length > MOST_PARTS) {
      for (const { length } of parts) this.#moved(length);
      return parts;
    }
    for (const [i, part] of parts.entries()) {
      const sent = Math.max(0, calls.sendNow(fd, part, i < parts.length - 1));
      if (sent < part.length) return [part.subarray(sent), ...parts.slice(i + 1)];
    }
    return [];
  }

  /** Undefined while Node's stream still holds unsent data, which must go first. */
  #freeDescriptor(): number | undefined {
    const { socket } = this;
    return calls && !socket.connecting && socket.writableLength === 0 ? descriptorOf(socket) : undefined;
  }

  #moved(bytes: number): void {
    if (calls || !hasBatchedCalls) return;
    this.#movedBytes += bytes;
    if (this.#movedBytes >= CALLS_FROM_BYTES) void loadCalls();
  }

  #end(): void {
    if (this.#closed || !this.#events) return;
    this.#closed = true;
    const { code, message } = (this.#error ?? {}) as NodeJS.ErrnoException;
    const name = formatEndpoint(this.remote);
    this.#events.closed(
      this.#error ? new PeerTransportError('BROKEN', `the connection to ${name} broke: ${code ?? message}`) : undefined,
    );
  }
}

/** Part of the shared buffer, which no other read uses at the same time. */
const blockHead = sharedBuffer?.subarray(0, BLOCK_HEAD_BYTES) ?? new Uint8Array(BLOCK_HEAD_BYTES);

function readBuffer(): Uint8Array {
  if (!sharedBuffer) return new Uint8Array(WINDOWS_BUFFER_BYTES);
  return hasBatchedCalls ? sharedBuffer.subarray(0, HEAD_BUFFER_BYTES) : sharedBuffer;
}
