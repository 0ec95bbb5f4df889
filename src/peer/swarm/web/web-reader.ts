import type { IncomingMessage } from 'node:http';
import type { HttpReply, HttpTarget } from '../../../net/http/http-client.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { parseRangeReply } from './range-reply.ts';
import type { WebClient } from './web-client.ts';
import { WebError } from './web-error.ts';

const NOTHING: Uint8Array = new Uint8Array(0);

/** What a reader needs from its web seed. Files are named by their index in the torrent. */
export interface ReaderOwner {
  readonly client: WebClient;
  sizeOf(file: number): number;
  urlOf(file: number): URL;
  /**
   * A reply arrived.
   * @param hasRanges whether the server honoured the range; undefined if the reply does not show that
   */
  answered(hasRanges: boolean | undefined): void;
  /** Bytes arrived from the network. @param skipped how many of them precede the requested ones */
  received(bytes: number, skipped: number): void;
}

/** A reply that is being read. */
interface Body {
  readonly file: number;
  readonly response: IncomingMessage;
  readonly chunks: AsyncIterator<Uint8Array>;
  /** The offset in the file of the first byte of `unread`, and where the reply ends. */
  position: number;
  readonly end: number;
  unread: Uint8Array;
}

/**
 * Reads parts of files from a web seed, one request at a time. If the server ignores ranges, the reply stays open
 * between reads, so that reading a file in order transfers it only once.
 */
export class WebReader {
  readonly #owner: ReaderOwner;
  readonly #scope: Scope;
  #body: Body | undefined;
  /** Where the redirects for the last file led, so that its next range takes one request. */
  #shortcut: { readonly file: number; readonly target: HttpTarget } | undefined;

  constructor(owner: ReaderOwner, parent: Scope) {
    this.#scope = parent.child();
    this.#scope.defer(() => this.#dropBody());
    this.#owner = owner;
  }

  /**
   * Returns the next bytes of a file, from `offset` up to `end` at most. Returns none while it skips what comes before
   * them.
   * @throws {WebError}
   */
  async read(file: number, offset: number, end: number): Promise<Uint8Array> {
    const open = this.#body;
    const body =
      open?.file === file && open.position <= offset && offset < open.end
        ? open
        : await this.#request(file, offset, end);
    if (body.unread.length === 0) {
      const chunk = await nextChunk(body);
      if (!chunk) throw new WebError('FAILED', 'its reply ended too early');
      body.unread = chunk;
      this.#owner.received(chunk.length, Math.min(chunk.length, offset - body.position));
    }
    const count = Math.min(body.unread.length, Math.min(end, body.end) - body.position);
    const part = offset - body.position < count ? body.unread.subarray(offset - body.position, count) : NOTHING;
    body.unread = body.unread.subarray(count);
    body.position += count;
    if (body.position === body.end) {
      // The connection can be used again only after the end of the reply was read.
      if (body.response.complete) await nextChunk(body);
      this.#dropBody();
    }
    return part;
  }

  /** Ends the request. A running `read` fails. */
  close(): void {
    void this.#scope.close();
  }

  async #request(file: number, offset: number, end: number): Promise<Body> {
    this.#dropBody();
    const size = this.#owner.sizeOf(file);
    const { status, response, target } = await this.#get(file, `bytes=${offset}-${end - 1}`);
    try {
      const range = parseRangeReply(status, response.headers, offset, size, this.#scope.clock.unixMs());
      this.#shortcut = target.redirectedBy ? { file, target } : undefined;
      this.#owner.answered(status === 200 && end - offset === size ? undefined : status === 206);
      const chunks = response[Symbol.asyncIterator]();
      this.#body = { file, response, chunks, position: range.start, end: range.end, unread: NOTHING };
      return this.#body;
    } catch (error) {
      response.destroy();
      throw error;
    }
  }

  async #get(file: number, range: string): Promise<HttpReply> {
    const { client } = this.#owner;
    const request = { signal: this.#scope.signal, range, mayDowngrade: true };
    if (this.#shortcut?.file === file) {
      // The target may have been valid only for a while. Then ask the seed again, and report what it says.
      const reply = await client.get(this.#shortcut.target, request).catch(() => undefined);
      if (reply?.status === 200 || reply?.status === 206) return reply;
      reply?.response.destroy();
    }
    return await client.get({ url: this.#owner.urlOf(file) }, request);
  }

  #dropBody(): void {
    this.#body?.response.destroy();
    this.#body = undefined;
  }
}

async function nextChunk({ chunks }: Body): Promise<Uint8Array | undefined> {
  try {
    return (await chunks.next()).value;
  } catch (cause) {
    throw new WebError('FAILED', `its reply broke off (${(cause as NodeJS.ErrnoException).code})`, { cause });
  }
}
