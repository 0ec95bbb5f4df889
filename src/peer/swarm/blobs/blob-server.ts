import { type BlobAnswer, type BlobQuestion, PART_BYTES } from '../../../bittorrent/blob-messages.ts';
import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import type { Timer } from '../../../runtime/clock.ts';
import { Queue } from '../../../runtime/queue.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { afterInput } from '../../base/after-input.ts';
import type { RateLimiter } from '../exchange/rate-limiter.ts';
import { type BlockTree, longestList, TOP_BYTES } from './block-tree.ts';
import { RecentTrees } from './recent-trees.ts';

/**
 * Memory for the blobs that are kept for further questions, besides the largest. Otherwise a long manifest and its
 * file list would push each other out with every question of a crowd.
 */
export const CACHE_BYTES = 64 * 1024 * 1024;
const CACHE_BLOBS = 256;
/** An unused blob is dropped after this time, so that idle contents keep no manifest in memory. */
const KEEP_MS = 15_000;
/** Without an earlier version, a shorter blob is little beside the data, and nobody should wait for it. */
const REFERRED_WHOLE_BYTES = 256 * 1024;
/** Manifests go before data, but get only this far ahead of the upload rate. */
const MAX_DEBT_MS = 1_000;
const DEBT_CHECK_MS = 200;
const SHORTEST_DEFLATED = 128;
export const REJECT: BlobAnswer = { type: 'reject', peers: [] };

/** A blob that a content passes on. */
export interface HeldBlob {
  readonly hash: string;
  /** Returns the peers that the asker should turn to; none if it is served here. */
  readonly refer?: (() => readonly PeerEndpoint[]) | undefined;
  /** True for a manifest, which counts against the upload rate. A file list is in the memory of its content anyway. */
  readonly isLimited: boolean;
  /** Resolves to undefined if it is gone. */
  load(): Promise<Uint8Array | undefined>;
}

interface CachedBlob {
  readonly bytes: Uint8Array;
  /** The memory that keeping it costs. */
  readonly costBytes: number;
  timer: Timer;
  tree: BlockTree | undefined;
}

/** Answers the questions about blobs for all contents of a peer, one in each turn of the event loop. */
export class BlobServer {
  /** Searches use them too. */
  readonly trees: RecentTrees;
  readonly #limiter: RateLimiter;
  /** By hash, least recently used first. */
  readonly #blobs = new Map<string, CachedBlob>();
  /** Only one blob is loaded or cut at a time, which bounds the memory whatever peers ask. */
  readonly #preparing = new Queue();
  readonly #pacing = new Queue();
  readonly #scope: Scope;

  constructor(uploadLimiter: RateLimiter, scope: Scope) {
    this.#scope = scope.child();
    this.#limiter = uploadLimiter;
    this.trees = new RecentTrees(this.#scope);
  }

  /** The memory of the blobs that are kept now. */
  get bytes(): number {
    return this.#blobs.values().reduce((sum, { costBytes }) => sum + costBytes, 0);
  }

  /** Returns 0 unless the blob is kept now. */
  lengthOf(hash: string): number {
    return this.#blobs.get(hash)?.bytes.length ?? 0;
  }

  /**
   * @param isWanted returns false once the asker has left
   * @throws as `blob.load`, or if the server closes
   */
  async answer(blob: HeldBlob, question: BlobQuestion, isWanted: () => boolean): Promise<BlobAnswer> {
    const { clock } = this.#scope;
    while (blob.isLimited && isWanted() && this.#limiter.waitMs(clock.now()) > MAX_DEBT_MS) {
      await this.#scope.sleep(DEBT_CHECK_MS);
    }
    await this.#pacing.run(() => afterInput(clock));
    const needsTree = question.type === 'open' ? question.wantsTree : question.level > 0;
    const cached = this.#take(blob.hash, needsTree) ?? (await this.#prepare(blob, needsTree, isWanted));
    if (!cached) return REJECT;
    const peers = blob.refer && isWorthReferring(cached, question) ? blob.refer() : [];
    if (peers.length > 0) return { type: 'reject', peers };
    const answer = answerFrom(needsTree ? cached.tree! : [cached.bytes], question);
    if (blob.isLimited && answer.type === 'data') this.#limiter.take(clock.now(), answer.data.length);
    return answer;
  }

  close(): void {
    void this.#scope.close();
    this.#blobs.clear();
  }

  #take(hash: string, needsTree: boolean): CachedBlob | undefined {
    const cached = this.#blobs.get(hash);
    if (!cached || (needsTree && !cached.tree)) return undefined;
    this.#blobs.delete(hash);
    this.#blobs.set(hash, cached);
    cached.timer.cancel();
    cached.timer = this.#dropLater(hash);
    return cached;
  }

  #prepare(blob: HeldBlob, needsTree: boolean, isWanted: () => boolean): Promise<CachedBlob | undefined> {
    return this.#preparing.run(async () => {
      if (!isWanted()) return undefined;
      const cached = this.#take(blob.hash, false) ?? (await this.#load(blob));
      if (cached && needsTree) cached.tree ??= (await this.trees.build(cached.bytes)).tree;
      return cached;
    });
  }

  async #load({ hash, isLimited, load }: HeldBlob): Promise<CachedBlob | undefined> {
    const bytes = await load();
    if (!bytes) return undefined;
    const costBytes = isLimited ? bytes.length : longestList(bytes.length);
    for (const oldest of this.#blobs.keys()) {
      const largest = Math.max(costBytes, ...this.#blobs.values().map((each) => each.costBytes));
      if (this.#blobs.size < CACHE_BLOBS && this.bytes + costBytes - largest <= CACHE_BYTES) break;
      this.#drop(oldest);
    }
    const timer = this.#dropLater(hash);
    const cached = { bytes, costBytes, timer, tree: undefined };
    this.#blobs.set(hash, cached);
    return cached;
  }

  #dropLater(hash: string): Timer {
    return this.#scope.after(KEEP_MS, () => this.#drop(hash)).unref();
  }

  #drop(hash: string): void {
    this.#blobs.get(hash)?.timer.cancel();
    this.#blobs.delete(hash);
  }
}

function isWorthReferring({ bytes }: CachedBlob, question: BlobQuestion): boolean {
  if (question.type !== 'open' || question.port === undefined) return false;
  return bytes.length > (question.wantsTree ? TOP_BYTES : REFERRED_WHOLE_BYTES);
}

function answerFrom(tree: BlockTree, question: BlobQuestion): BlobAnswer {
  if (question.type === 'open') {
    const sizes = tree.map(({ length }) => length);
    return packed(sizes, tree[tree.length - 1].subarray(0, PART_BYTES));
  }
  const level = tree.at(question.level);
  if (!level || question.ranges.some(({ offset, length }) => offset + length > level.length)) return REJECT;
  return packed(
    [],
    Buffer.concat(question.ranges.map(({ offset, length }) => level.subarray(offset, offset + length))),
  );
}

function packed(sizes: readonly number[], bytes: Uint8Array): BlobAnswer {
  const deflated =
    bytes.length < SHORTEST_DEFLATED
      ? bytes
      : process.getBuiltinModule('node:zlib').deflateRawSync(bytes, { level: 3 });
  const isDeflated = deflated.length < bytes.length;
  return { type: 'data', sizes, isDeflated, data: isDeflated ? deflated : bytes };
}
