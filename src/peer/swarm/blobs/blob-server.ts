import { type BlobAnswer, type BlobQuestion, PART_BYTES } from '../../../bittorrent/blob-messages.ts';
import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import type { Timer } from '../../../runtime/clock.ts';
import { Queue } from '../../../runtime/queue.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { afterInput } from '../../base/after-input.ts';
import type { RateLimiter } from '../exchange/rate-limiter.ts';
import { type BlockTree, TOP_BYTES } from './block-tree.ts';
import { RecentTrees } from './recent-trees.ts';

/** Blobs that are kept for further questions. The one that was used last stays even if it is larger. */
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
  /** True if it counts against the upload rate. */
  readonly isLimited: boolean;
  /** Resolves to undefined if it is gone. */
  load(): Promise<Uint8Array | undefined>;
}

interface CachedBlob {
  readonly bytes: Uint8Array;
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
    return this.#blobs.values().reduce((sum, { bytes }) => sum + bytes.length, 0);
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

  async #load({ hash, load }: HeldBlob): Promise<CachedBlob | undefined> {
    const bytes = await load();
    if (!bytes) return undefined;
    for (const oldest of this.#blobs.keys()) {
      if (this.#blobs.size < CACHE_BLOBS && this.bytes + bytes.length <= CACHE_BYTES) break;
      this.#drop(oldest);
    }
    const timer = this.#dropLater(hash);
    const cached = { bytes, timer, tree: undefined };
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
