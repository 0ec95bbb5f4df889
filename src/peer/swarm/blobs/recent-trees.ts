import type { Timer } from '../../../runtime/clock.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { type BlockTree, buildTree, type KnownBlocks, knownBlocks } from './block-tree.ts';

/** The tree of a shorter blob takes less than half a millisecond. */
export const LEAST_KEPT_BYTES = 64 * 1024;
export const MAX_KEPT_BYTES = 32 * 1024 * 1024;
/** A user who works on a folder saves again within this time. */
export const KEPT_MS = 5 * 60_000;
/** Two blobs count as versions of each other if their lengths differ by at most this part. */
const LENGTH_TOLERANCE = 1 / 8;

export interface BuiltTree {
  readonly tree: BlockTree;
  readonly known: KnownBlocks;
}

interface KeptTree extends BuiltTree {
  readonly timer: Timer;
}

/**
 * Builds the block trees of a peer. The last tree of a blob of about the same length is the model for the next, and is
 * then replaced by it. A model from another content only saves no time.
 */
export class RecentTrees {
  readonly #scope: Scope;
  /** The oldest first. */
  readonly #kept = new Set<KeptTree>();

  constructor(scope: Scope) {
    this.#scope = scope;
    scope.signal.addEventListener('abort', () => this.#kept.clear());
  }

  /** Of the blobs that are kept now. */
  get bytes(): number {
    return this.#kept.values().reduce((sum, { tree }) => sum + tree[0].length, 0);
  }

  /** @param blob must not change after the call */
  async build(blob: Uint8Array): Promise<BuiltTree> {
    const model = this.#modelFor(blob);
    const tree = await buildTree(blob, this.#scope.clock, model?.known);
    const built = { tree, known: knownBlocks(tree) };
    if (model) this.#drop(model);
    const isWorthKeeping = blob.length >= LEAST_KEPT_BYTES && blob.length <= MAX_KEPT_BYTES;
    if (isWorthKeeping && !this.#scope.isClosed) this.#keep(built);
    return built;
  }

  #modelFor({ length }: Uint8Array): KeptTree | undefined {
    const distance = ({ tree }: KeptTree) => Math.abs(tree[0].length - length);
    const near = [...this.#kept].filter((kept) => distance(kept) <= LENGTH_TOLERANCE * length);
    return near.sort((one, other) => distance(one) - distance(other))[0];
  }

  #keep(built: BuiltTree): void {
    const kept: KeptTree = { ...built, timer: this.#scope.after(KEPT_MS, () => this.#drop(kept)).unref() };
    this.#kept.add(kept);
    for (const oldest of this.#kept) if (this.bytes > MAX_KEPT_BYTES) this.#drop(oldest);
  }

  #drop(kept: KeptTree): void {
    kept.timer.cancel();
    this.#kept.delete(kept);
  }
}
