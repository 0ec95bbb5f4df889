import type { RateLimiter } from '../../../peer/swarm/exchange/rate-limiter.ts';
import { shownUrl, WebError } from '../../../peer/swarm/web/web-error.ts';
import { codeOf } from '../../../runtime/coded-error.ts';
import { freeBuffer } from '../../../runtime/free-buffer.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { formatBytes } from '../../../runtime/text/format-bytes.ts';
import { cannotFetch, UrlError } from '../url-error.ts';
import { BestSoFar } from './best-so-far.ts';
import { type CheckedPart, checkPart, type Diagnosis, diagnose } from './check-part.ts';
import { isDecodedByServer } from './encodings.ts';
import {
  mayBeMessage,
  NotTheFileError,
  requireFile,
  requireNoLoss,
  requireNoStandIn,
  SENDS_PAGE,
  SENDS_TEXT,
} from './not-the-file.ts';
import type { Part, PartVersion } from './part.ts';
import { canResume, type Parts } from './parts.ts';
import { fitOf, hasSameStart, type Span, versionIn } from './range-fit.ts';
import { RangeTrust } from './range-trust.ts';
import { type Reply, START_BYTES } from './reply.ts';
import { isPermanent } from './retries.ts';
import type { ServerSession } from './server-session.ts';

/** The user may raise the rate limit meanwhile. */
const LONGEST_PAUSE_MS = 250;

export interface ServerFetchOptions {
  readonly session: ServerSession;
  /** The name that the file gets. */
  readonly name: string;
  /** The size of the file that has this name now; 0 if there is none. */
  readonly replacedBytes: number;
  /** The user's digest. */
  readonly sha256: string | undefined;
  /** As far as it is known. */
  readonly version: PartVersion;
  /** An open reply from the first byte on. Some URLs work only once. */
  readonly first: Reply | undefined;
  readonly limiter: RateLimiter;
  /** Is called with each reply, before its bytes are read. */
  readonly onReply: (reply: Reply) => void;
  readonly onBytes: (count: number) => void;
  /** Deletes what else the work folder holds. */
  readonly makeRoom: () => void;
}

/** Completes a file from its server, in one stream. It can be interrupted, and run again. */
export class ServerFetch {
  readonly #parts: Parts;
  readonly #options: ServerFetchOptions;
  #first: Reply | undefined;
  /** What the server has, as far as it is known. */
  #version: PartVersion;
  #current: Part | undefined;
  readonly #ranges = new RangeTrust();
  #takesGzip = false;
  readonly #best = new BestSoFar();
  /** The parts that a request has tried to continue. */
  readonly #tried = new Set<Part>();
  /** True if the last reply has begun the file, although a part was there. */
  #hasBegunAgain = false;
  /** The digest of the last reply that may have been truncated. */
  #lastDigest: string | undefined;

  constructor(parts: Parts, options: ServerFetchOptions) {
    this.#parts = parts;
    this.#options = options;
    this.#version = options.version;
    this.#first = options.first;
    this.#current = parts.toResume(options.version);
    if (this.#current || this.#first?.isClosed) this.dropFirstReply();
  }

  get version(): PartVersion {
    return this.#version;
  }

  /** The size of the current part. */
  get bytes(): number {
    return this.#current?.bytes ?? 0;
  }

  /** Call this when another machine fetches. */
  dropFirstReply(): void {
    this.#first?.close();
    this.#first = undefined;
  }

  /** Hashes what earlier runs have left. @returns the file if that is all of it @throws as `run` */
  async prepare(scope: Scope): Promise<CheckedPart | undefined> {
    const part = this.#current;
    if (!part) return undefined;
    await this.#hash(part, scope);
    return part.isWhole ? await this.#check(part, scope) : undefined;
  }

  /**
   * Resolves with the checked file. Closing the scope interrupts it.
   * @throws {UrlError} CANNOT_FETCH, NOT_A_TORRENT, WRONG_DIGEST {@link FileError} DISK_FULL; the system's error
   */
  async run(scope: Scope): Promise<CheckedPart> {
    const { retries, address } = this.#options.session;
    try {
      for (;;) {
        const file = await retries.run(scope, () => this.#attempt(scope).catch((error) => this.#failed(error)));
        if (file) return file;
      }
    } catch (error) {
      throw cannotFetch(new URL(address.url), error, this.#adviceAfter(error));
    }
  }

  /** Makes one request. @returns undefined if it needs another one immediately */
  async #attempt(scope: Scope): Promise<CheckedPart | undefined> {
    scope.signal.throwIfAborted();
    const resumed = this.#ranges.asksForAll ? undefined : this.#parts.toResume(this.#version);
    if (resumed) await this.#hash(resumed, scope);
    if (resumed?.isWhole) return await this.#check(resumed, scope);
    const reply = this.#first ?? (await this.#open(resumed, scope));
    this.#first = undefined;
    // The first reply has another scope.
    const close = () => reply.close();
    scope.signal.addEventListener('abort', close);
    const { advances } = this.#best;
    let part: Part | undefined;
    try {
      part = await this.#receive(reply, resumed, scope);
    } finally {
      scope.signal.removeEventListener('abort', close);
      reply.close();
    }
    if (!part) return undefined;
    const hasEnded = part.isWhole || part.version.size === undefined;
    const mayHaveMore = !part.isWhole && (reply.hasNoEnd || reply.range !== undefined);
    if (hasEnded) return await this.#check(part, scope, mayHaveMore);
    if (this.#best.advances === advances) throw new WebError('FAILED', 'it sends the same bytes again');
    return undefined;
  }

  async #open(part: Part | undefined, scope: Scope): Promise<Reply> {
    const { session } = this.#options;
    const headers = this.#takesGzip || part?.version.encoding === 'gzip' ? { 'accept-encoding': 'gzip' } : {};
    if (!part) return await session.open({ headers }, scope);
    this.#tried.add(part);
    const { size, validator } = part.version;
    const condition = this.#version.sha256 === undefined ? validator : undefined;
    return await session.open({ from: part.bytes, size, validator: condition, headers }, scope);
  }

  /** @returns the part that has its bytes */
  async #receive(reply: Reply, resumed: Part | undefined, scope: Scope): Promise<Part | undefined> {
    const { session, sha256, onReply } = this.#options;
    // A range need not repeat the digest.
    const stated = reply.range ? (reply.file.sha256 ?? this.#version.sha256) : undefined;
    const version = versionIn(reply, session.address, sha256 ?? stated);
    session.retries.begun();
    onReply(reply);
    // The reply's length may show that another part is the one to continue.
    const fitting = this.#parts.toResume(version);
    if (resumed && fitting && !this.#tried.has(fitting) && fitting.version.size === version.size) {
      this.#version = version;
      return undefined;
    }
    if (fitting && this.#ranges.deservesLastTry && (await hasSameStart(reply, fitting))) {
      this.#version = version;
      this.#ranges.startLastTry();
      return undefined;
    }
    const fit = await fitOf(reply, version, resumed);
    if (fit.kind === 'unusable') {
      this.#ranges.gotOtherBytes();
      const message = 'it sends another part or version of the file than was requested';
      throw new WebError('FAILED', message, { status: reply.status });
    }
    if (fit.kind === 'begins') {
      const part = await this.#begin(reply, fit.version);
      if (part) await this.#append(reply, part, fit, scope);
      return part;
    }
    const part = resumed!;
    await part.update({
      size: fit.kind === 'ends' ? part.bytes : fit.size,
      sha256: part.version.sha256 ?? version.sha256,
    });
    if (fit.kind === 'ends') return part;
    this.#parts.join(part);
    this.#hasBegunAgain = false;
    this.#best.continues(part.version);
    this.#version = { ...part.version, source: version.source, sha256: version.sha256 };
    await this.#append(reply, part, fit, scope);
    return part;
  }

  /** @returns undefined if the server should be asked for another form of the file */
  async #begin(reply: Reply, version: PartVersion): Promise<Part | undefined> {
    const { session, name, sha256, replacedBytes } = this.#options;
    const { address, options } = session;
    if (version.sha256 === undefined) {
      // A login may have expired since the first reply.
      await requireFile(address, name, reply);
      for (const part of this.#parts.begun) await requireNoStandIn(address, version, reply, part);
      if (reply.range && reply.range.end !== version.size && !canResume(version)) {
        throw new WebError('NO_FILE', 'it sends only parts, and nothing shows that they fit together; give --sha256');
      }
      await requireNoLoss(address, name, reply, replacedBytes);
      if (await mayBeMessage(name, reply)) {
        options.progress.note('the server sends a short text or JSON, so check that it is no error message');
      }
      if (reply.hasNoEnd && version.size === undefined) {
        options.progress.note('the server states no length, so a cut would go unnoticed; give --sha256 to be sure');
      }
    } else if (sha256 && !this.#takesGzip && isDecodedByServer(name, reply.headers, await reply.peek(START_BYTES))) {
      this.#takesGzip = true;
      return undefined;
    }
    this.#hasBegunAgain = this.#parts.begun.length > 0;
    this.#version = version;
    return await this.#parts.begin(version);
  }

  async #append(reply: Reply, part: Part, span: Span, scope: Scope): Promise<void> {
    const { limiter, onBytes, makeRoom } = this.#options;
    const { clock } = scope;
    const { end = Number.POSITIVE_INFINITY } = span;
    this.#current = part;
    await this.#parts.requireSpace(part, makeRoom);
    let at = span.start;
    for (let chunk = await reply.read(); chunk; chunk = await reply.read()) {
      if (at + chunk.length > end) await this.#refuseExcess(part);
      const missing = at < part.bytes ? chunk.subarray(part.bytes - at) : chunk;
      at += chunk.length;
      if (missing.length > 0) {
        await part.append(missing);
        this.#advanced(part);
      }
      onBytes(chunk.length);
      limiter.take(clock.now(), chunk.length);
      freeBuffer(chunk);
      while (!limiter.mayTake(clock.now())) await scope.sleep(Math.min(limiter.waitMs(clock.now()), LONGEST_PAUSE_MS));
    }
    if (span.end !== undefined && at < end) throw new WebError('FAILED', 'its reply ended too early');
  }

  #advanced(part: Part): void {
    this.#ranges.advanced();
    if (this.#best.reach(part.version, part.bytes)) this.#options.session.retries.reset();
  }

  /** The head of the reply was wrong, so none of its bytes count. */
  async #refuseExcess(part: Part): Promise<never> {
    await this.#parts.undo(part);
    this.#ranges.gotTooManyBytes();
    throw new WebError('FAILED', 'it sends more bytes than it has stated');
  }

  /**
   * @param mayHaveMore true if nothing has shown that the part has the end of the file
   * @returns undefined if the file deserves another try
   */
  async #check(part: Part, scope: Scope, mayHaveMore = false): Promise<CheckedPart | undefined> {
    const { session, name } = this.#options;
    const { progress } = session.options;
    const expected = part.version.sha256 ?? this.#version.sha256;
    const checked = await checkPart(part, { name, sha256: expected, progress }, scope.signal);
    if (typeof checked !== 'string') return checked;
    const diagnosis = await diagnose(part, this.#parts.begun);
    if (mayHaveMore && !diagnosis.isStandIn && !diagnosis.isWebPage && checked !== this.#lastDigest) {
      this.#lastDigest = checked;
      throw new WebError('FAILED', 'its reply has no stated length, and seems to be cut');
    }
    this.#version = { ...this.#options.version, sha256: this.#version.sha256 };
    if (!(await this.#parts.reject(part))) throw this.#wrongDigest(checked, expected, diagnosis);
    this.#best.forget();
    progress.note('the resumed download has another SHA-256; fetching all of it again');
    return undefined;
  }

  #wrongDigest(found: string, expected: string | undefined, { isWebPage, isStandIn }: Diagnosis): Error {
    const { session, sha256 } = this.#options;
    const kept = this.#parts.begun.find(({ version }) => (version.sha256 ?? expected) === expected);
    if (isStandIn && session.retries.waitsOutOutages) return standInError(isWebPage ? SENDS_PAGE : SENDS_TEXT);
    const url = shownUrl(session.address.url);
    const why = `it has the SHA-256 ${found}, ${sha256 ? `not ${sha256}` : `but the server has stated ${expected}`}`;
    const rest = kept ? `. The ${formatBytes(kept.bytes)} that arrived earlier are kept` : '';
    const message = isWebPage
      ? `${url}: ${SENDS_PAGE}${rest}. The page was discarded: ${why}`
      : `${url} was discarded: ${why}${sha256 ? '; check the URL and --sha256' : ''}${rest}`;
    return new UrlError('WRONG_DIGEST', message);
  }

  #failed(error: unknown): never {
    const isBegun = this.#parts.begun.length > 0;
    if (error instanceof NotTheFileError && isBegun && this.#options.session.retries.waitsOutOutages) {
      throw standInError(error.why);
    }
    if (error instanceof WebError && isBegun && mayBeFaultOfRange(error)) this.#ranges.failed();
    throw error;
  }

  /** Advises a repeat only if it can bring more than this run did. */
  #adviceAfter(error: unknown): string {
    if (!(error instanceof WebError) || isPermanent(error) || error.retryAfterMs !== undefined) return '';
    if (this.#parts.begun.length === 0) return '';
    if (this.#parts.toResume(this.#version) && !this.#hasBegunAgain)
      return '; wait until the server works, then resume';
    const [one, other] = this.#parts.begun.map(({ version }) => version.validator);
    const lacksProof = this.#version.sha256 === undefined && (one === undefined || one !== other);
    if (lacksProof) return '; nothing shows that its replies have the same version, so give --sha256 to resume';
    return '; this server cannot continue a download, so look for another source';
  }

  async #hash(part: Part, { signal }: Scope): Promise<void> {
    const { progress } = this.#options.session.options;
    this.#current = part;
    await part.hash(signal, (bytes) => progress.show('checking', bytes));
  }
}

/** The server has sent the file before, so the page will probably go away. */
function standInError(why: string): WebError {
  return new WebError('FAILED', why.replace(/^the server/, 'it'), { status: 200 });
}

function mayBeFaultOfRange({ code, status, cause }: WebError): boolean {
  if (status !== undefined) return status === 500 || status === 502;
  return code === 'FAILED' || codeOf(cause) === 'DROPPED' || codeOf(cause) === 'MALFORMED';
}
