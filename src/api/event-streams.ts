import type { ServerResponse } from 'node:http';
import { escapeJson } from '../runtime/text/visible-text.ts';
import { LOCAL } from './access/request-limits.ts';
import { ApiError } from './api-errors.ts';

/** Maximum number of open streams. */
export const MAX_STREAMS = 200;
/** Maximum number per source. Does not apply to this machine, where a proxy may connect for many users. */
export const MAX_STREAMS_PER_SOURCE = 20;
/** A client with more unread bytes than this is disconnected. When it reconnects, it starts from a new snapshot. */
export const MAX_UNREAD_BYTES = 1024 * 1024;

/** Open streams of server-sent events. */
export class EventStreams {
  /** The source of each stream, oldest first. */
  readonly #open = new Map<ServerResponse, string>();
  readonly #maxUnreadBytes: number;
  #closed = false;

  constructor(maxUnreadBytes = MAX_UNREAD_BYTES) {
    this.#maxUnreadBytes = maxUnreadBytes;
  }

  get size(): number {
    return this.#open.size;
  }

  /**
   * Starts a stream.
   * @param first the text of its first events
   * @param source from `sourceOf`
   * @throws {ApiError} TOO_MANY
   */
  open(response: ServerResponse, headers: Readonly<Record<string, string>>, first: string, source = LOCAL): void {
    this.#makeRoom(source);
    response.writeHead(200, {
      ...headers,
      'content-type': 'text/event-stream; charset=utf-8',
      'cache-control': 'no-store',
      'x-content-type-options': 'nosniff',
      // No further request follows on this connection.
      connection: 'close',
    });
    response.write(first);
    this.#open.set(response, source);
    response.once('close', () => this.#open.delete(response));
  }

  /** Sends text to all streams. Disconnects clients that have too much unread. */
  send(text: string): void {
    for (const response of this.#open.keys()) {
      if (response.writableLength > this.#maxUnreadBytes) response.destroy();
      else response.write(text);
    }
  }

  /** Ends all streams and refuses new ones. */
  close(): void {
    this.#closed = true;
    for (const response of this.#open.keys()) response.end();
  }

  /**
   * Makes room for a new stream or throws. Streams that are open usually stay, because a disconnected page would reconnect and
   * push out another. Only the source with the most streams loses its newest one, if it has clearly more than the new source.
   */
  #makeRoom(source: string): void {
    const counts = new Map([[source, 0]]);
    for (const each of this.#open.values()) counts.set(each, (counts.get(each) ?? 0) + 1);
    const own = counts.get(source) as number;
    if (own >= MAX_STREAMS_PER_SOURCE && source !== LOCAL) {
      throw new ApiError(
        429,
        'TOO_MANY',
        `${own} pages from your address are already connected to this instance; close one`,
      );
    }
    if (this.#open.size < MAX_STREAMS && !this.#closed) return;
    const most = Math.max(...counts.values());
    const newest = [...this.#open].findLast(([, each]) => counts.get(each) === most);
    if (newest === undefined || most <= own + 1 || this.#closed) {
      throw new ApiError(503, 'TOO_MANY', `${this.size} pages are already connected to this instance; close one`);
    }
    newest[0].destroy();
    this.#open.delete(newest[0]);
  }
}

/** Formats a server-sent event. @param data is sent as one line of JSON */
export function streamText(event: string, data: unknown): string {
  return `event: ${event}\ndata: ${escapeJson(JSON.stringify(data))}\n\n`;
}
