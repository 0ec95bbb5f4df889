import { dirname } from 'node:path';
import { freeBuffer } from '../../runtime/free-buffer.ts';
import type { Scope } from '../../runtime/scope.ts';
import { formatBytes } from '../../runtime/text/format-bytes.ts';
import { FileError } from '../disk/file-layer.ts';
import { freeBytes } from '../disk/free-space.ts';
import type { RateLimiter } from '../swarm/exchange/rate-limiter.ts';
import { statedRange } from '../swarm/web/range-reply.ts';
import { shownUrl, WebError } from '../swarm/web/web-error.ts';
import type { HashedFile } from './file-hashes.ts';
import { isCompressed, requireFile } from './first-reply.ts';
import { isSameVersion, type Part, type PartVersion } from './part.ts';
import { Reply } from './reply.ts';
import type { Retries } from './retries.ts';
import { sourceOf, type WebAddress } from './typed-url.ts';
import { cannotFetch, UrlError } from './url-error.ts';
import type { Web } from './web.ts';

/** The user may raise the rate limit meanwhile. */
const LONGEST_PAUSE_MS = 250;

export interface ServerFetchOptions {
  readonly web: Web;
  readonly address: WebAddress;
  /** The user's digest. It takes precedence over the server's. */
  readonly sha256: string | undefined;
  readonly retries: Retries;
  readonly limiter: RateLimiter;
  readonly onBytes: (count: number) => void;
  readonly onNote: (message: string) => void;
}

/** Returns the version that a reply carries. */
export function versionIn({ file }: Reply, address: WebAddress, sha256: string | undefined): PartVersion {
  return { ...file, source: sourceOf(address), sha256: sha256 ?? file.sha256 };
}

/** Completes a part from its server, in one stream. It can be interrupted, and run again. */
export class ServerFetch {
  readonly #part: Part;
  readonly #options: ServerFetchOptions;
  /** An open reply from the first byte on. Some URLs work only once. */
  #first: Reply | undefined;
  /** False once the server has got a range wrong. */
  #mayResume = true;
  /** Whether the part has bytes of more than one reply. */
  #isJoined: boolean;
  /** Only more than this is progress. */
  #mostBytes = 0;

  constructor(part: Part, first: Reply, options: ServerFetchOptions) {
    this.#part = part;
    this.#options = options;
    this.#first = first;
    this.#isJoined = part.bytes > 0;
    if (this.#isJoined) this.dropFirstReply();
  }

  /** Call this when another machine fetches. */
  dropFirstReply(): void {
    this.#first?.close();
    this.#first = undefined;
  }

  /**
   * Resolves when the part has all bytes. Closing the scope interrupts it.
   * @throws {UrlError} CANNOT_FETCH, NOT_A_TORRENT {@link FileError} DISK_FULL; the system's error
   */
  async run(scope: Scope): Promise<void> {
    const { retries, address } = this.#options;
    try {
      while (!(await retries.run(scope, () => this.#readReply(scope))));
    } catch (error) {
      throw cannotFetch(new URL(address.url), error);
    }
  }

  /**
   * Checks the complete part. A wrong one is emptied.
   * @returns undefined if it was joined from several replies, and deserves one more `run`
   * @throws {UrlError} WRONG_DIGEST; the system's error
   */
  async verify(): Promise<HashedFile | undefined> {
    const { version } = this.#part;
    const hashed = await this.#part.finish();
    if (hashed.sha256 === (version.sha256 ?? hashed.sha256)) return hashed;
    const wasJoined = this.#isJoined;
    await this.#restart(version);
    this.#mayResume = false;
    if (wasJoined) {
      this.#options.onNote('the resumed download has another SHA-256; fetching all of it again');
      return undefined;
    }
    const { address, sha256 } = this.#options;
    const expected = sha256
      ? `not ${sha256}; check the URL and --sha256`
      : `but the server has stated ${version.sha256}`;
    throw new UrlError(
      'WRONG_DIGEST',
      `${shownUrl(address.url)} was discarded: it has the SHA-256 ${hashed.sha256}, ${expected}`,
    );
  }

  /** @returns false if the server has sent only a part of the rest */
  async #readReply(scope: Scope): Promise<boolean> {
    const part = this.#part;
    scope.signal.throwIfAborted();
    if (part.bytes > 0 && part.bytes === part.version.size) return true;
    const { web, address } = this.#options;
    const reply = this.#first ?? (await Reply.open(web, address, this.#rangeHeaders(), scope));
    this.#first = undefined;
    // The first reply has another scope.
    const close = () => reply.close();
    scope.signal.addEventListener('abort', close);
    try {
      const end = reply.status === 200 ? await this.#begin(reply) : await this.#continue(reply);
      this.#requireSpace();
      await this.#append(reply, end, scope);
      return reply.status === 200 || part.bytes === part.version.size;
    } finally {
      scope.signal.removeEventListener('abort', close);
      reply.close();
    }
  }

  #rangeHeaders(): Record<string, string> {
    const { bytes, version } = this.#part;
    if (bytes === 0 || !this.#mayResume) return {};
    const range = `bytes=${bytes}-`;
    if (version.sha256 !== undefined) return { range };
    return version.validator === undefined ? {} : { range, 'if-range': version.validator };
  }

  /** A whole reply may be another version, so nothing of the part stays. @returns where the reply must end */
  async #begin(reply: Reply): Promise<number | undefined> {
    const { address, sha256, onNote } = this.#options;
    const version = versionIn(reply, address, sha256);
    // A session may have expired since the first reply.
    if (version.sha256 === undefined) await requireFile(address, reply);
    if (version.sha256 === undefined && reply.hasNoEnd) {
      onNote('the server states no length, so a cut would go unnoticed; give --sha256 to be sure');
    }
    if (isCompressed(reply) && !/\.t?gz$/i.test(new URL(address.url).pathname)) {
      onNote('the server sends it compressed with gzip, and it is saved so');
    }
    await this.#restart(version);
    return version.size;
  }

  /** Accepts a range only if it continues the same version. @returns where the reply must end */
  async #continue(reply: Reply): Promise<number> {
    const part = this.#part;
    const { start, end, total } = statedRange(reply.status, reply.headers);
    const length = Number(reply.headers['content-length'] ?? end - start);
    const isRest = reply.status === 206 && start === part.bytes && start < end && length === end - start;
    if (!isRest || total === undefined || end > total || !isSameVersion(part.version, this.#versionOfRange(reply))) {
      return await this.#refuseRange();
    }
    part.learnSize(total);
    this.#isJoined = true;
    return end;
  }

  /** A range need not repeat the digest, which is checked in the end, nor the time, which `If-Range` has covered. */
  #versionOfRange(reply: Reply): PartVersion {
    const { sha256, validator } = this.#part.version;
    const stated = versionIn(reply, this.#options.address, this.#options.sha256);
    const omitsTime = validator?.endsWith(' GMT') && reply.headers['last-modified'] === undefined;
    const keptTime = omitsTime ? validator : undefined;
    return { ...stated, sha256: stated.sha256 ?? sha256, validator: stated.validator ?? keptTime };
  }

  async #refuseRange(): Promise<never> {
    this.#mayResume = false;
    await this.#restart(this.#part.version);
    throw new WebError('FAILED', 'it sends another part or version of the file than was requested');
  }

  async #append(reply: Reply, end: number | undefined, scope: Scope): Promise<void> {
    const part = this.#part;
    const { limiter, retries, onBytes } = this.#options;
    const { clock } = scope;
    for (let chunk = await reply.read(); chunk; chunk = await reply.read()) {
      if (end !== undefined && part.bytes + chunk.length > end) await this.#refuseRange();
      await part.append(chunk);
      onBytes(chunk.length);
      if (part.bytes > this.#mostBytes) retries.reset();
      this.#mostBytes = Math.max(this.#mostBytes, part.bytes);
      limiter.take(clock.now(), chunk.length);
      freeBuffer(chunk);
      while (!limiter.mayTake(clock.now())) await scope.sleep(Math.min(limiter.waitMs(clock.now()), LONGEST_PAUSE_MS));
    }
    if (end !== undefined && part.bytes < end) throw new WebError('FAILED', 'its reply ended too early');
  }

  async #restart(version: PartVersion): Promise<void> {
    this.#isJoined = false;
    await this.#part.restart(version);
  }

  #requireSpace(): void {
    const { path, bytes, version } = this.#part;
    const folder = dirname(dirname(path));
    const needed = (version.size ?? bytes) - bytes;
    const free = freeBytes(folder);
    if (needed <= free) return;
    const problem = `it needs ${formatBytes(needed)} more in ${folder}, where ${formatBytes(free)} are free`;
    throw new FileError('DISK_FULL', folder, `${problem}; free space on the disk, then resume`);
  }
}
