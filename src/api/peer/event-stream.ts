import type { ServerResponse } from 'node:http';
import { type Clock, SYSTEM_CLOCK } from '../../runtime/clock.ts';
import { escapeJson } from '../../runtime/text/visible-text.ts';
import { ApiError } from '../api-errors.ts';

/** Maximum number of open streams of all kinds. */
export const MAX_STREAMS = 50;
/** Longest silence on a stream, so that proxies do not consider the connection dead. */
export const HEARTBEAT_MS = 15_000;

/** The open streams of server-sent events of this peer. */
export class EventStreams {
  readonly #open = new Set<EventStream>();
  readonly #clock: Clock;

  constructor(clock: Clock = SYSTEM_CLOCK) {
    this.#clock = clock;
  }

  /** @throws {ApiError} TOO_MANY */
  open(response: ServerResponse): EventStream {
    if (this.#open.size >= MAX_STREAMS) {
      throw new ApiError(503, 'TOO_MANY', `${MAX_STREAMS} pages are already connected to this peer; close one`);
    }
    const stream = new EventStream(response, this.#clock);
    this.#open.add(stream);
    stream.onClose(() => this.#open.delete(stream));
    return stream;
  }

  close(): void {
    for (const stream of this.#open) stream.end();
  }
}

/**
 * A stream of server-sent events to one client. Check `isReady` before sending: a client that has not read the previous
 * message gets nothing more, so a slow client costs only the memory of one message.
 */
export class EventStream {
  readonly #response: ServerResponse;
  readonly #clock: Clock;
  #saidMs: number;

  constructor(response: ServerResponse, clock: Clock) {
    this.#clock = clock;
    this.#saidMs = clock.now();
    this.#response = response;
    response.writeHead(200, {
      'content-type': 'text/event-stream; charset=utf-8',
      'cache-control': 'no-store',
      'x-content-type-options': 'nosniff',
    });
  }

  /** Whether the operating system has accepted everything that was sent. */
  get isReady(): boolean {
    return this.#response.writableLength === 0;
  }

  onClose(listener: () => void): void {
    // The client may have left while its route was waiting, for example for the switch to a new version.
    if (this.#response.closed) queueMicrotask(listener);
    else this.#response.once('close', listener);
  }

  /** @param json one line of JSON */
  send(event: string, json: string): void {
    this.#write(`event: ${event}\ndata: ${escapeJson(json)}\n\n`);
  }

  /**
   * Sends a comment if the stream has been silent for HEARTBEAT_MS. Call this regularly while there is nothing to send.
   */
  stayAlive(): void {
    if (this.#clock.now() - this.#saidMs >= HEARTBEAT_MS) this.#write(': keepalive\n\n');
  }

  end(): void {
    this.#response.end();
  }

  #write(text: string): void {
    // A client that does not read keeps the response open after its end. Writing to it then would end the whole peer
    // with an error.
    if (this.#response.writableEnded) return;
    this.#saidMs = this.#clock.now();
    this.#response.write(text);
  }
}
