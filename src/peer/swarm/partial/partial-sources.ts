import type { Gap } from '../../../bittorrent/partial-pieces.ts';
import { LazyMap } from '../../../runtime/lazy-collections.ts';
import type { BlockSource } from '../block-source.ts';
import type { DownloadStatus } from '../download-status.ts';
import type { PeerNumber } from '../picking/active-piece.ts';
import { type GapFiller, PartialSource, type PartialSourceOwner } from './partial-source.ts';

/** See `Connections`. */
interface SourcesOwner {
  readonly download: DownloadStatus;
  readonly sources: ReadonlyMap<PeerNumber, BlockSource>;
  readonly planner: { mayRequest(): boolean };
}

/** The connected peers that have advertised parts of pieces. They are the last resort of a download. */
export class PartialSources implements PartialSourceOwner {
  readonly filler: GapFiller;
  readonly #owner: SourcesOwner;
  readonly #all = new LazyMap<BlockSource, PartialSource>();

  constructor(owner: SourcesOwner, filler: GapFiller) {
    this.#owner = owner;
    this.filler = filler;
  }

  get download(): DownloadStatus {
    return this.#owner.download;
  }

  /** Call this every second, before the planner's tick. */
  tick(nowMs: number): void {
    for (const partial of this.#all.values()) partial.tick(nowMs);
  }

  receive(source: BlockSource, gaps: readonly Gap[]): void {
    const partial = this.#all.get(source) ?? new PartialSource(this, source);
    this.#all.set(source, partial);
    source.pieces.partial = partial;
    partial.receive(gaps);
  }

  rejected(source: BlockSource, piece: number): void {
    this.#all.get(source)?.rejected(piece);
  }

  leave(source: BlockSource): void {
    this.#all.get(source)?.endAll();
    this.#all.delete(source);
  }

  // ---- For each source ----

  mayBegin(): boolean {
    const { download, sources, planner } = this.#owner;
    // A seeder that hides its pieces has all of them.
    const hasSeeder = sources.values().some(({ hidesPieces }) => hidesPieces);
    return download.state === 'downloading' && !hasSeeder && planner.mayRequest();
  }

  isUnavailable(piece: number): boolean {
    const { picker } = this.#owner.download;
    if (!picker.needs(piece) || picker.availability.of(piece) > 0) return false;
    const active = picker.active(piece);
    if (!active) return true;
    return !active.isOwed && !active.isComplete && !this.#all.values().some((partial) => partial.has(piece));
  }
}
