import { type Entry, entryBytes, heldBytes } from './entry.ts';
import { EntryList } from './entry-list.ts';
import { invariant } from './invariant.ts';
import type { SnapshotMeta } from './messages.ts';

/** Changes that the next `persist` must make to the log on disk. */
export interface Unsaved {
  readonly truncateFrom: number | null;
  readonly entries: readonly Entry[];
}

/**
 * The log after its base, in memory, and the part of it that is on disk.
 *
 * Memory holds the whole log from the trim point on, so the core never reads entries from the disk. The host passes the stored
 * entries once, at the start. Everything below the trim point is sent as a snapshot. Trimming limits the size of both.
 */
export class RaftLog {
  /** The entry before the first one in memory, which is the last one in the snapshot. base.index <= commit. */
  base: SnapshotMeta;
  /** Position i has the entry base.index + 1 + i, and terms never decrease. */
  private entries = new EntryList();
  /** Called with the buffers of trimmed entries. A host whose messages and disk take copies may free them. */
  release: (bytes: Uint8Array) => void = () => {};
  /** Size of `entries`, by `heldBytes`. */
  bytes = 0;
  /** Entries up to here are on this member's disk, and equal to those in memory. durable <= handedOver <= last. */
  durable: number;
  /** Entries up to here were passed to the host, in order. */
  handedOver: number;
  /** Approximate memory of entries that are not on disk. After a truncation it is too high until the next `persist`. */
  unsavedBytes = 0;
  /** The part of `unsavedBytes` that was not passed to the host yet. */
  private newBytes = 0;
  /** The last entry of the current `persist` that is still in the log; null if there is no persist. */
  private underWay: number | null = null;
  /** The log has dropped entries from here on that are still on disk. */
  private truncation: number | null = null;

  constructor(base: SnapshotMeta, entries: readonly Entry[]) {
    this.base = base;
    for (const entry of entries) this.push(entry);
    this.durable = this.last;
    this.handedOver = this.last;
    this.unsavedBytes = 0;
    this.newBytes = 0;
  }

  get last(): number {
    return this.base.index + this.entries.length;
  }

  get lastTerm(): number {
    return this.entries.length > 0 ? this.entries.termAt(this.entries.length - 1) : this.base.term;
  }

  /** The term of the entry at `index`; null if the log does not contain it. */
  termAt(index: number): number | null {
    if (index === this.base.index) return this.base.term;
    if (index < this.base.index || index > this.last) return null;
    return this.entries.termAt(index - this.base.index - 1);
  }

  /** The entry at `index`, which must be in the log. */
  entry(index: number): Entry {
    invariant(
      index > this.base.index && index <= this.last,
      `entry ${index} is not in (${this.base.index}, ${this.last}]`,
    );
    return this.entries.at(index - this.base.index - 1, index);
  }

  /** Entries [from, to], up to `maxBytes` but at least one. */
  slice(from: number, to: number, maxBytes = Number.POSITIVE_INFINITY): Entry[] {
    invariant(from > this.base.index, `entry ${from} was trimmed, the log starts after ${this.base.index}`);
    const entries: Entry[] = [];
    let bytes = 0;
    for (let index = from; index <= Math.min(to, this.last); index++) {
      const entry = this.entry(index);
      bytes += entryBytes(entry);
      if (bytes > maxBytes && index > from) break;
      entries.push(entry);
    }
    return entries;
  }

  append(entry: Entry): void {
    invariant(entry.index === this.last + 1, `entry ${entry.index} does not follow ${this.last}`);
    this.push(entry);
  }

  /**
   * Adds a master's entries after an entry that is known to match (Raft §5.3). Existing equal entries stay, and so does
   * everything after them, because the message may be old. Only an entry with another term at the same index proves that the
   * rest is wrong; then it is removed (rule 4).
   *
   * @returns the first index that was removed, or null.
   */
  reconcile(entries: readonly Entry[], commit: number): number | null {
    let removed: number | null = null;
    for (const entry of entries) {
      if (entry.index <= commit) continue; // committed entries are equal everywhere
      if (entry.index <= this.last) {
        if (this.termAt(entry.index) === entry.term) continue;
        this.truncate(entry.index, commit);
        removed = entry.index;
      }
      this.append(entry);
    }
    return removed;
  }

  /** The last index up to `index` whose term is not above `term`. The logs cannot agree after it. */
  agreeingBefore(index: number, term: number): number {
    let at = Math.min(index, this.last);
    while (at > this.base.index && (this.termAt(at) as number) > term) at--;
    return at;
  }

  /** Returns everything that is not on disk, and counts it as passed to the host. */
  takeUnsaved(): Unsaved {
    const entries = this.handedOver < this.last ? this.slice(this.handedOver + 1, this.last) : [];
    const unsaved = { truncateFrom: this.truncation, entries };
    this.handedOver = this.last;
    this.truncation = null;
    this.underWay = this.last;
    this.unsavedBytes = this.newBytes;
    this.newBytes = 0;
    return unsaved;
  }

  get hasUnsaved(): boolean {
    return this.handedOver < this.last || this.truncation !== null;
  }

  /** The current `persist` is durable, except for entries that were truncated since it started. */
  saved(): void {
    invariant(this.underWay !== null, 'persisted, but there is no current persist');
    this.durable = Math.max(this.durable, this.underWay);
    this.underWay = null;
    this.unsavedBytes = this.newBytes;
  }

  /**
   * Replaces everything up to meta.index by the snapshot. Later entries are kept only if the entry at meta.index is the same as
   * in the snapshot (Raft §7). Nothing up to meta.index counts as durable until the next `saved`.
   *
   * @returns whether later entries were kept.
   */
  install(meta: SnapshotMeta): boolean {
    const keepLater = this.termAt(meta.index) === meta.term;
    const later = keepLater ? this.slice(meta.index + 1, this.last) : [];
    this.base = meta;
    this.entries = new EntryList();
    this.bytes = 0;
    for (const entry of later) this.push(entry);
    // The next persist installs the snapshot, so the current one proves nothing about the new base.
    this.durable = Math.min(this.durable, meta.index - 1);
    if (this.underWay !== null) this.underWay = this.durable;
    if (keepLater) {
      this.handedOver = Math.max(this.handedOver, meta.index);
    } else {
      this.handedOver = meta.index;
      this.truncation = null;
    }
    return keepLater;
  }

  /** Removes entries up to `base.index`, which the state machine has on disk. */
  trim(base: SnapshotMeta): void {
    invariant(base.index <= this.durable, `trim to ${base.index} beyond the durable ${this.durable}`);
    for (let index = this.base.index + 1; index <= base.index; index++) this.bytes -= heldBytes(this.entry(index));
    this.entries.shift(base.index - this.base.index, this.release);
    this.base = base;
  }

  protected truncate(from: number, commit: number): void {
    invariant(from > commit, `a master would remove entry ${from}, but ${commit} is committed`);
    while (this.last >= from) {
      this.bytes -= heldBytes(this.entry(this.last));
      this.entries.pop();
    }
    if (from <= this.handedOver) {
      this.truncation = Math.min(this.truncation ?? from, from);
      this.handedOver = from - 1;
      this.durable = Math.min(this.durable, from - 1);
      if (this.underWay !== null) this.underWay = Math.min(this.underWay, from - 1);
    }
  }

  private push(entry: Entry): void {
    const bytes = heldBytes(entry);
    this.entries.push(entry);
    this.bytes += bytes;
    this.unsavedBytes += bytes;
    this.newBytes += bytes;
  }
}
