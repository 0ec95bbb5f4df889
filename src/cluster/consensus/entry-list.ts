import { batchEntry, type Entry } from './entry.ts';

/** Batches up to this size share a buffer. One of their own would take several times as much memory as a small batch. */
const SMALL_BATCH_BYTES = 4 << 10;
const SLAB_BYTES = 64 << 10;

interface Slab {
  readonly bytes: Uint8Array;
  /** Bytes before this offset never change, because messages in flight may refer to them. */
  end: number;
  /** How many entries of the list are in it. */
  entries: number;
}

/** Consecutive entries, stored compactly: the log may hold those of half an hour. Positions count from 0. */
export class EntryList {
  /** The entry itself, or the slab that has its batch. */
  private readonly holders: (Entry | Slab)[] = [];
  private readonly terms: number[] = [];
  /** For a batch in a slab: its offset times SLAB_BYTES, plus its length. */
  private readonly places: number[] = [];
  private slab: Slab | null = null;

  get length(): number {
    return this.holders.length;
  }

  termAt(position: number): number {
    return this.terms[position];
  }

  /** @param index that of the entry */
  at(position: number, index: number): Entry {
    const holder = this.holders[position];
    if ('kind' in holder) return holder;
    const place = this.places[position];
    const start = Math.floor(place / SLAB_BYTES);
    return batchEntry(index, this.terms[position], holder.bytes.subarray(start, start + (place % SLAB_BYTES)));
  }

  push(entry: Entry): void {
    const { kind, data, term } = entry;
    this.terms.push(term);
    if (kind !== 'batch' || data.length > SMALL_BATCH_BYTES) {
      this.holders.push(entry);
      this.places.push(0);
      return;
    }
    const slab = this.slabFor(data.length);
    slab.bytes.set(data, slab.end);
    this.holders.push(slab);
    this.places.push(slab.end * SLAB_BYTES + data.length);
    slab.end += data.length;
    slab.entries++;
  }

  pop(): void {
    const holder = this.holders.pop() as Entry | Slab;
    if (!('kind' in holder)) holder.entries--;
    this.terms.pop();
    this.places.pop();
  }

  /** Removes the oldest entries. @param release called with each buffer that no entry of the list uses any more */
  shift(count: number, release: (bytes: Uint8Array) => void): void {
    this.terms.splice(0, count);
    this.places.splice(0, count);
    for (const holder of this.holders.splice(0, count)) {
      if ('kind' in holder) release(holder.data);
      else if (--holder.entries === 0 && holder !== this.slab) release(holder.bytes);
    }
  }

  private slabFor(bytes: number): Slab {
    if (this.slab === null || this.slab.end + bytes > SLAB_BYTES) {
      this.slab = { bytes: new Uint8Array(SLAB_BYTES), end: 0, entries: 0 };
    }
    return this.slab;
  }
}
