import { Agent, type IncomingMessage, request } from 'node:http';
import { pipeline, type Readable } from 'node:stream';
import type { z } from 'zod';
import { EventTooLongError, readEvents, type ServerSentEvent } from '../../../net/http/server-sent-events.ts';
import { closedError, PeerError } from '../../../peer/control/peer-error.ts';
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
  readonly #agent = new Agent({ keepAlive: true, maxSockets: MAX_CONNECTIONS, timeout: IDLE_MS });
  readonly #closing = new AbortController();

  constructor(port: number, token?: string) {
    this.#port = port;
    this.#token = token;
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
      return await whole(await this.#open(method, path, asking, signal));
    } catch (error) {
      signal.throwIfAborted();
      throw explained(error);
    }
  }

  /** Yields server-sent events until the peer ends the stream. */
  async *events(path: string, stop: AbortSignal): AsyncGenerator<ServerSentEvent> {
    try {
      const reply = await this.#open('GET', path, {}, this.#signal(stop));
      yield* readEvents(reply.setEncoding('utf8'), MAX_REPLY_BYTES);
    } catch (error) {
      throw explained(error);
    }
  }

  close(): void {
    this.#closing.abort(closedError());
    this.#agent.destroy();
  }

  #signal(signal: AbortSignal | undefined): AbortSignal {
    return signal ? AbortSignal.any([signal, this.#closing.signal]) : this.#closing.signal;
  }

  /** Resolves with a successful reply. It uses no `fetch`, which refuses some port numbers. */
  async #open(
    method: string,
    path: string,
    { body, file, isSlow, silenceMs = SILENCE_MS }: Asking,
    signal: AbortSignal,
  ): Promise<IncomingMessage> {
    signal.throwIfAborted();
    const json = body && Buffer.from(JSON.stringify(body));
    const headers = {
      ...(this.#token !== undefined && { authorization: `Bearer ${this.#token}` }),
      ...(json && { 'content-type': 'application/json', 'content-length': json.length }),
      ...(file && { 'content-type': 'application/octet-stream', 'content-length': file.size }),
    };
    const target = { host: '127.0.0.1', port: this.#port, path: `/api/v1${path}` };
    const reply = await new Promise<IncomingMessage>((resolve, reject) => {
      const asked = request({ ...target, method, headers, agent: this.#agent, signal }, resolve);
      asked.setTimeout(isSlow ? 0 : silenceMs, () => {
        const message = `the peer on port ${this.#port} has not answered for ${silenceMs / 1_000} seconds; restart it`;
        asked.destroy(new PeerError('NO_ANSWER', message));
      });
      asked.on('error', reject);
      if (file) pipeline(file.bytes, asked, (error) => error && reject(error));
      else asked.end(json);
    });
    if (reply.statusCode! < 300) return reply;
    const { code, message, ...details } = parsed(ErrorSchema, (await whole(reply)).toString()).error;
    throw Object.assign(new PeerError(code, message), details);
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

async function whole(reply: IncomingMessage): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of reply) {
    length += chunk.length;
    if (length > MAX_REPLY_BYTES) throw badReply();
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

function explained(error: unknown): unknown {
  const { code = '' } = error as NodeJS.ErrnoException;
  if (code.startsWith('HPE_') || error instanceof EventTooLongError) return badReply(error);
  return ['ECONNREFUSED', 'ECONNRESET', 'EPIPE'].includes(code) ? closedError() : error;
}

function badReply(cause?: unknown): PeerError {
  const message = 'the reply of the peer is not understood; restart your peer';
  return new PeerError('BAD_REPLY', message, { cause });
}
