import { fileSpans, pieceBytes, piecesOf } from '../../../bittorrent/content-layout.ts';
import type { TorrentInfo } from '../../../bittorrent/metainfo.ts';
import { Backoff } from '../../../runtime/backoff.ts';
import { Bitfield } from '../../base/bitfield.ts';
import { PieceRun } from '../picking/piece-run.ts';
import { shownUrl, type WebError, type WebErrorCode } from './web-error.ts';

/** A web seed rests this long after a failure, and twice as long after each further one. */
export const FIRST_REST_MS = 1_000;
export const LONGEST_REST_MS = 5 * 60_000;
/** A server can make us wait this long at most. */
export const LONGEST_RETRY_AFTER_MS = 60 * 60_000;
/** Files that a server lacks are tried again after this time, which doubles each time. */
export const FIRST_FORGET_MS = 60_000;
export const LONGEST_FORGET_MS = 6 * 60 * 60_000;
/** A file is given up after this many failed requests in a row, or this many wrong pieces. */
export const MAX_FILE_FAILURES = 3;
/** After this many missing files in a row, the whole URL is probably wrong, so the seed rests. */
export const MAX_MISSING_IN_ROW = 50;
/** Files that one message names. */
const MAX_NAMED = 3;

/** Something is wrong with a web seed, and the user should know. */
export interface WebSeedProblem {
  /** Without password and query. */
  readonly url: string;
  readonly message: string;
  /** The files that it concerns, as paths with slashes; none if it concerns the whole server. */
  readonly files: readonly string[];
}

/** What we know of one web seed: which pieces it cannot send, and when to use it again. It outlasts its sessions. */
export class WebSeed {
  readonly url: string;
  readonly run = new PieceRun();
  /** Whether the server honours ranges; undefined until a reply shows it. */
  hasRanges: boolean | undefined;
  /** Bytes that it sent, and those among them that we had to skip because it ignores ranges. */
  receivedBytes = 0;
  skippedBytes = 0;
  /** It is not used before this time. Infinity if its address is not allowed. */
  restsUntilMs = 0;
  /** The latest problem. One with the whole server ends when a block arrives. */
  problem: WebSeedProblem | undefined;
  /** The kind of `problem`. */
  failure: WebErrorCode | undefined;
  readonly #info: TorrentInfo;
  readonly #tell: (problem: WebSeedProblem) => void;
  /** The pieces of these files are not listed one by one: hundreds of mirrors may lack the same large file. */
  readonly #lackingFiles = new Set<number>();
  readonly #lackingPieces = new Set<number>();
  /** By file: failed requests in a row, and wrong pieces. */
  readonly #failures = new Map<number, number>();
  readonly #wrongPieces = new Map<number, number>();
  readonly #rests = new Backoff({ firstMs: FIRST_REST_MS, longestMs: LONGEST_REST_MS });
  #missingInRow = 0;
  readonly #forgetting = new Backoff({ firstMs: FIRST_FORGET_MS, longestMs: LONGEST_FORGET_MS });
  #forgetAtMs = Number.POSITIVE_INFINITY;

  constructor(url: string, info: TorrentInfo, tell: (problem: WebSeedProblem) => void) {
    this.url = url;
    this.#info = info;
    this.#tell = tell;
  }

  /** Returns the pieces that it may have. */
  pieces(): Bitfield {
    const pieces = Bitfield.full(this.#info.pieceCount);
    for (const file of this.#lackingFiles) for (const piece of piecesOf(this.#info, file)) pieces.remove(piece);
    for (const piece of this.#lackingPieces) pieces.remove(piece);
    return pieces;
  }

  /** Records that a whole block has arrived. @param file the file in which it ends */
  succeeded(file: number): void {
    this.#rests.reset();
    this.#missingInRow = 0;
    this.#failures.delete(file);
    if (this.problem?.files.length === 0) this.#clearProblem();
  }

  /** Records a failed request. The seed may have to rest. @returns the pieces that it turned out not to have */
  failed(nowMs: number, file: number, { code, message, retryAfterMs }: WebError): number[] {
    this.failure = code;
    if (code === 'NOT_ALLOWED') {
      this.restsUntilMs = Number.POSITIVE_INFINITY;
      this.#report(`is not used: ${message}`);
      return [];
    }
    // A server may fail for one file only, which must not keep us from the others.
    const mayBeFile = code === 'FAILED' && retryAfterMs === undefined && this.#info.files.length > 1;
    if (code === 'NO_FILE' || (mayBeFile && count(this.#failures, file) >= MAX_FILE_FAILURES)) {
      // Several requests for the file may have been under way.
      if (this.#lackingFiles.has(file)) return [];
      if (++this.#missingInRow >= MAX_MISSING_IN_ROW) this.#rest(nowMs);
      this.#report(`cannot send ${this.#pathOf(file)}: ${message}; that file must come from another source`, [file]);
      return this.#lackFile(nowMs, file);
    }
    this.#rest(nowMs, retryAfterMs);
    this.#report(`failed: ${message}; trying again later`);
    return [];
  }

  /** Records that it sent a piece with the wrong hash. @returns the pieces that it turned out not to have */
  wrong(nowMs: number, piece: number): number[] {
    this.failure = 'NO_FILE';
    const { files, pieceLength } = this.#info;
    const start = piece * pieceLength;
    const spans = fileSpans(files, start, start + pieceBytes(this.#info, piece));
    const suspects = spans.map(({ file }) => file).filter((file) => files.isStored(file));
    const named = suspects.slice(0, MAX_NAMED).map((file) => this.#pathOf(file));
    if (suspects.length > MAX_NAMED) named.push(`one of the ${suspects.length - MAX_NAMED} files after these`);
    this.#report(
      `has another version of ${named.join(' or ')}; the pieces that differ must come from another source`,
      suspects,
    );
    const isHopeless = suspects.length === 1 && count(this.#wrongPieces, suspects[0]) >= MAX_FILE_FAILURES;
    return isHopeless ? this.#lackFile(nowMs, suspects[0]) : this.#lackPiece(nowMs, piece);
  }

  /**
   * Forgets which pieces it lacks once that is due, because the server may have been repaired.
   * @returns true if it did
   */
  forgetIfDue(nowMs: number): boolean {
    if (nowMs < this.#forgetAtMs) return false;
    this.#forgetting.next();
    this.#forget();
    return true;
  }

  /** Forgets all failures. */
  reset(): void {
    this.#forgetting.reset();
    this.#forget();
    this.restsUntilMs = 0;
    this.#clearProblem();
    this.#rests.reset();
    this.#missingInRow = 0;
  }

  #clearProblem(): void {
    this.problem = undefined;
    this.failure = undefined;
  }

  #forget(): void {
    this.#forgetAtMs = Number.POSITIVE_INFINITY;
    for (const each of [this.#lackingPieces, this.#lackingFiles, this.#failures, this.#wrongPieces]) each.clear();
  }

  #lackFile(nowMs: number, file: number): number[] {
    this.#lackingFiles.add(file);
    this.#forgetAtMs = nowMs + this.#forgetting.delayMs;
    return piecesOf(this.#info, file);
  }

  #lackPiece(nowMs: number, piece: number): number[] {
    this.#lackingPieces.add(piece);
    this.#forgetAtMs = nowMs + this.#forgetting.delayMs;
    return [piece];
  }

  #rest(nowMs: number, retryAfterMs = 0): void {
    this.restsUntilMs = nowMs + Math.max(this.#rests.next(), Math.min(retryAfterMs, LONGEST_RETRY_AFTER_MS));
  }

  #report(what: string, files: readonly number[] = []): void {
    const url = shownUrl(this.url);
    this.problem = { url, message: `the web seed ${url} ${what}`, files: files.map((file) => this.#pathOf(file)) };
    this.#tell(this.problem);
  }

  #pathOf(file: number): string {
    return this.#info.files.textOf(file);
  }
}

/** Counts one more, and returns the new number. */
function count(counts: Map<number, number>, file: number): number {
  const next = (counts.get(file) ?? 0) + 1;
  counts.set(file, next);
  return next;
}
