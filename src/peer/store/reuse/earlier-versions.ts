import type { ContentInfo } from '../../../bittorrent/metainfo.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { inSlices } from '../../../runtime/steps.ts';
import { moving } from '../../../runtime/threads/thread-messages.ts';
import { sharedPathOf } from '../../base/manifest/manifest.ts';
import type { PieceSpan } from '../../base/needed-bytes.ts';
import type { StoredVersion } from '../database/earlier-version.ts';
import { expectWork, type Lease, lease, poolOf } from '../pool/thread-pool.ts';
import type { EarlierCalls } from './earlier-calls.ts';
import { audienceOf, type ChunkFindings, NO_FINDINGS, NOT_FOUND, type Sought } from './earlier-messages.ts';
import { type EarlierPart, LEFTOVERS, type Recipes } from './recipes.ts';
import type { ChunkIndex } from './stored-index.ts';

/**
 * An older version than the newest is searched only while this much is still missing: a long list of files takes time
 * to parse.
 */
const WORTH_SEARCHING_BYTES = 1024 * 1024;
/** Without a manifest, at most this many times the size of the new content is chunked, or LEAST_CHUNKED_BYTES. */
const MOST_CHUNKED_COPIES = 4;
const LEAST_CHUNKED_BYTES = 256 * 1024 * 1024;

/** The local bytes that an `ExternalStorage` offers. Its calls may reject from its switch on. */
export interface ExternalBytes {
  /** Returns what pieces seem to lack that have partly arrived for another torrent; undefined after the switch. */
  gaps(): Promise<Map<number, PieceSpan> | undefined>;
  /** Reads the other bytes of such a piece. @returns false if it cannot */
  readUnverified(offset: number, into: Uint8Array): Promise<boolean>;
  /** Searches the content that it replaces. */
  searchReplaced(sought: Sought): Promise<ChunkFindings>;
  /** Reads what `searchReplaced` has found. @returns the indexes of the parts that could not be read */
  readReplaced(parts: readonly EarlierPart[], into: Uint8Array): Promise<number[]>;
}

export interface EarlierVersionsOptions {
  /** Of the download. Closing it has the effect of `forget`, and later searches find nothing. */
  readonly scope: Scope;
  /** Their sha1s, newest first. */
  readonly sha1s: readonly string[];
  /** See `Sought`. */
  readonly isSuccessor: boolean;
  /** Returns a new copy; undefined if the content was removed meanwhile. */
  readonly load: (sha1: string) => Promise<StoredVersion | undefined>;
  /** If the download has one, `sha1s` has the version that it replaces. Bytes fetched for overtaken ones count too. */
  readonly external?: ExternalBytes | undefined;
}

/** What a thread keeps for one download. */
interface Reader {
  readonly number: number;
  readonly lease: Lease<EarlierCalls>;
}

/** The earlier versions of one download, as the main thread sees them. Its methods throw `StoreError`. */
export class EarlierVersions {
  readonly #options: EarlierVersionsOptions;
  /** Owns the searches and the reader since the last `forget`. */
  #searches: Scope | undefined;
  #reader: Reader | undefined;

  constructor(options: EarlierVersionsOptions) {
    this.#options = options;
    // It loads while we wait for the manifest.
    if (!options.external) expectWork(options.scope, 'earlier');
  }

  /** Tells `recipes` what the versions have of a content. @param index undefined if the content has no manifest */
  async search(info: ContentInfo, index: ChunkIndex | undefined, recipes: Recipes): Promise<void> {
    const { sha1s, isSuccessor, external } = this.#options;
    this.#searches ??= this.#options.scope.child();
    const scope = this.#searches;
    if (external) recipes.gaps = (await external.gaps()) ?? recipes.gaps;
    for (const version of sha1s.keys()) {
      const { chunks: sought, lengths, hashes } = await inSlices(recipes.sought(), scope.clock);
      const isNewest = version === 0;
      if (!isNewest && lengths.reduce((sum, length) => sum + length, 0) < WORTH_SEARCHING_BYTES) return;
      const guessed = isNewest ? filesToGuess(info, index, recipes) : [];
      const { offsets, namesakes } = await this.#searchIn(scope, version, {
        chunks: { lengths, hashes },
        chunkScale: index?.chunkScale ?? 0,
        paths: guessed.map((index) => sharedPathOf(info.files, index)),
        maxChunkedBytes: isNewest ? Math.max(LEAST_CHUNKED_BYTES, MOST_CHUNKED_COPIES * info.size) : 0,
        audience: audienceOf(info),
        isSuccessor,
      });
      if (scope.isClosed) return;
      for (let at = 0; at < offsets.length; at++)
        if (offsets[at] !== NOT_FOUND) recipes.found(sought[at], version, offsets[at]);
      for (const [at, namesake] of namesakes) recipes.namesakes.set(guessed[at], namesake);
    }
  }

  /** An external storage has the version that it replaces at hand. */
  async #searchIn(scope: Scope, version: number, sought: Sought): Promise<ChunkFindings> {
    const { sha1s, load, external } = this.#options;
    if (external) return await external.searchReplaced(sought);
    const stored = await load(sha1s[version]);
    if (!stored || scope.isClosed) return NO_FINDINGS;
    this.#reader ??= newReader(scope);
    const { lease, number } = this.#reader;
    return await lease.call('search', number, version, moving(stored, stored.manifest), sought);
  }

  /** Reads parts of a piece. @param into shared memory @returns the parts that could not be read */
  async read(parts: readonly EarlierPart[], into: Uint8Array): Promise<EarlierPart[]> {
    const { external } = this.#options;
    if (parts[0].version === LEFTOVERS) {
      const read = ({ offset, begin, length }: EarlierPart) =>
        external!.readUnverified(offset, into.subarray(begin, begin + length)).catch(() => false);
      return (await Promise.all(parts.map(read))).includes(false) ? [...parts] : [];
    }
    // An external storage refuses calls from its switch on.
    const unreadable = external
      ? await external.readReplaced(parts, into).catch(() => undefined)
      : await this.#reader?.lease.call('read', this.#reader.number, parts, into);
    return unreadable?.map((index) => parts[index]) ?? [...parts];
  }

  /** Frees the thread's memory, and stops a search. A later search starts anew. */
  forget(): void {
    void this.#searches?.close();
    this.#searches = undefined;
    this.#reader = undefined;
  }
}

function newReader(scope: Scope): Reader {
  const pool = poolOf(scope);
  const reader = { number: pool.newNumber(), lease: lease<EarlierCalls>(scope, 'earlier') };
  // A thread that has failed keeps nothing.
  scope.defer(() => pool.callIfRunning(reader.lease.thread, 'earlier', 'forget', reader.number).catch(() => {}));
  return reader;
}

/**
 * Returns the indexes of the files whose chunks, if they have any, may not tell which of their pieces are unchanged.
 */
function filesToGuess({ files, pieceLength }: ContentInfo, index: ChunkIndex | undefined, recipes: Recipes): number[] {
  const first = index?.chunks.first;
  return [...recipes.missingFiles()].filter((index) => {
    const kind = files.kindOf(index);
    const length = files.lengthOf(index);
    const hasChunks = first !== undefined && first[index + 1] > first[index];
    return kind === 'file' && length > (hasChunks ? pieceLength : 0);
  });
}
