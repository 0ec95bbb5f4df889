import type { Agent, IncomingMessage } from 'node:http';
import type { Readable } from 'node:stream';
import type { z } from 'zod';
import { httpRequest, keepAliveAgent } from '../../../net/http/http-client.ts';
import { HttpError } from '../../../net/http/http-error.ts';
import { readBody } from '../../../net/http/reply-body.ts';
import { EventTooLongError, readEvents, type ServerSentEvent } from '../../../net/http/server-sent-events.ts';
import { codeOf } from '../../../runtime/coded-error.ts';
import { closedError, PeerError } from '../../../sharing/base/peer-error.ts';
import { ErrorSchema } from '../../schemas.ts';

/** Longer than the peer lets a request be silent, so this only ends the wait for a peer that hangs. */
const SILENCE_MS = 70_000;
/** Much shorter than the peer keeps an idle connection, so that it never closes one that is about to be used. */
const IDLE_MS = 2_000;
const MAX_CONNECTIONS = 16;
/** Enough for the list of 100,000 contents, and for the largest torrent file. */
const MAX_REPLY_BYTES = 256 * 1024 * 1024;

export interface Asking {
  /** Sent as JSON. */
  readonly body?: object;
  /** Sent as it is, instead of JSON. */
  readonly file?: { readonly bytes: Readable; readonly size: number };
  readonly signal?: AbortSignal | undefined;
  /** The peer may take any time to reply. */
  readonly isSlow?: boolean;
  /** Otherwise, how long it may be silent. */
  readonly silenceMs?: number | undefined;
}

/** Requests to the API of a peer on this machine. They throw {PeerError} with the peer's code, or CLOSED, NO_ANSWER or BAD_REPLY. */
export class PeerConnection {
  readonly #port: number;
  readonly #token: string | undefined;
  readonly #agent: Agent;
  readonly #closing = new AbortController();

  constructor(port: number, token?: string) {
    this.#port = port;
    this.#token = token;
    this.#agent = keepAliveAgent(this.#urlOf(''), { maxSockets: MAX_CONNECTIONS, timeout: IDLE_MS });
  }

  /** @param path below `/api/v1` */
  async json<Schema extends z.ZodType>(
    method: string,
    path: string,
    schema: Schema,
    asking: Asking = {},
  ): Promise<z.output<Schema>> {
    return parsed(schema, (await this.bytes(method, path, asking)).toString());
  }

  async bytes(method: string, path: string, asking: Asking = {}): Promise<Buffer> {
    const signal = this.#signal(asking.signal);
    try {
      return await readBody(await this.#open(method, path, asking, signal), MAX_REPLY_BYTES);
    } catch (error) {
      signal.throwIfAborted();
      throw this.#explained(error, asking);
    }
  }

  /** Yields server-sent events until the peer ends the stream. */
  async *events(path: string, stop: AbortSignal): AsyncGenerator<ServerSentEvent> {
    try {
      const reply = await this.#open('GET', path, {}, this.#signal(stop));
      yield* readEvents(reply.setEncoding('utf8'), MAX_REPLY_BYTES);
    } catch (error) {
      throw this.#explained(error, {});
    }
  }

  close(): void {
    this.#closing.abort(closedError());
    this.#agent.destroy();
  }

  #signal(signal: AbortSignal | undefined): AbortSignal {
    return signal ? AbortSignal.any([signal, this.#closing.signal]) : this.#closing.signal;
  }

  #urlOf(path: string): URL {
    return new URL(`http://127.0.0.1:${this.#port}/api/v1${path}`);
  }

  /** Resolves with a successful reply. */
  async #open(method: string, path: string, asking: Asking, signal: AbortSignal): Promise<IncomingMessage> {
    const { file, isSlow } = asking;
    const json = asking.body && Buffer.from(JSON.stringify(asking.body));
    const body = file ? { stream: file.bytes, length: file.size } : json;
    const headers = {
      ...(this.#token !== undefined && { authorization: `Bearer ${this.#token}` }),
      ...(body && { 'content-type': file ? 'application/octet-stream' : 'application/json' }),
    };
    const silenceMs = isSlow ? undefined : (asking.silenceMs ?? SILENCE_MS);
    const request = { signal, method, headers, body, agent: this.#agent, silenceMs };
    const { status, response } = await httpRequest({ url: this.#urlOf(path) }, request);
    if (status < 300) return response;
    const refusal = await readBody(response, MAX_REPLY_BYTES);
    const { code, message, ...details } = parsed(ErrorSchema, refusal.toString()).error;
    throw Object.assign(new PeerError(code, message), details);
  }

  #explained(error: unknown, { silenceMs = SILENCE_MS }: Asking): unknown {
    if (error instanceof EventTooLongError) return badReply(error);
    if (!(error instanceof HttpError)) return isEnd(error) ? closedError() : error;
    if (error.code === 'TIMED_OUT') {
      const message = `the peer on port ${this.#port} has not answered for ${silenceMs / 1_000} seconds; restart it`;
      return new PeerError('NO_ANSWER', message);
    }
    if (isEnd(error.cause)) return closedError();
    // The cause may be a file that cannot be read.
    return error.code === 'UNREACHABLE' ? error.cause : badReply(error);
  }
}

/** @throws {PeerError} BAD_REPLY */
export function parsed<Schema extends z.ZodType>(schema: Schema, json: string): z.output<Schema> {
  try {
    return schema.parse(JSON.parse(json));
  } catch (cause) {
    throw badReply(cause);
  }
}

function isEnd(error: unknown): boolean {
  return ['ECONNREFUSED', 'ECONNRESET', 'EPIPE'].includes(codeOf(error) ?? '');
}

function badReply(cause?: unknown): PeerError {
  const message = 'the reply of the peer is not understood; restart your peer';
  return new PeerError('BAD_REPLY', message, { cause });
}
