import type { DatabaseSync, StatementSync } from 'node:sqlite';
import { corruption } from '../../runtime/files/sqlite-file.ts';
import { entryChecksum } from './entry-checksum.ts';
import type { LogEntry } from './log-entry.ts';

/** Consecutive entries in a few buffers, so that any number of them is cheap to transfer to another thread. */
export interface PackedEntries {
  /** Index of the first entry. */
  readonly first: number;
  /** One number per entry. `ends` gives the offset in `bytes` where its batch ends and the next one begins. */
  readonly terms: Float64Array<ArrayBuffer>;
  readonly kinds: Uint8Array<ArrayBuffer>;
  readonly ends: Float64Array<ArrayBuffer>;
  readonly bytes: Uint8Array<ArrayBuffer>;
}

/** Calls `take` with each entry in order. The batches are views of `bytes`. */
export function unpack({ first, terms, kinds, ends, bytes }: PackedEntries, take: (entry: LogEntry) => void): void {
  let from = 0;
  for (let i = 0; i < terms.length; i++) {
    take({ index: first + i, term: terms[i], kind: kinds[i], batch: bytes.subarray(from, ends[i]) });
    from = ends[i];
  }
}

/** Returns the underlying buffers, for a transfer. */
export function buffersOf({ terms, kinds, ends, bytes }: PackedEntries): ArrayBuffer[] {
  return [terms.buffer, kinds.buffer, ends.buffer, bytes.buffer];
}

/**
 * Reads many rows at a time. Fetching one row costs about three microseconds, which adds up to a second for a log of hundreds of
 * thousands of small entries. So SQLite combines them: their numbers as lists, their batches end to end.
 */
export class PackedReader {
  readonly #rows: StatementSync;
  readonly #bytes: StatementSync;

  constructor(db: DatabaseSync) {
    this.#rows = db.prepare(
      `SELECT min(idx) AS first, max(idx) AS last, group_concat(term) AS terms, group_concat(kind) AS kinds,
         group_concat(crc) AS checksums, group_concat(length(batch)) AS lengths
       FROM (SELECT * FROM ENTRY WHERE idx >= ? ORDER BY idx LIMIT ${MAX_PACKED_ENTRIES})`,
    );
    // The result is text in name only: the casts change no byte, and nothing interprets the bytes.
    this.#bytes = db.prepare(
      `SELECT CAST(group_concat(CAST(batch AS TEXT), '') AS BLOB) AS bytes
       FROM (SELECT batch FROM ENTRY WHERE idx BETWEEN ? AND ? ORDER BY idx)`,
    );
  }

  /**
   * Returns the entries from `from` on, in pieces of at most `maxBytes` but at least one entry.
   * @throws an error of SQLite, or one that says what is damaged
   */
  *read(from: number, maxBytes: number): Generator<PackedEntries, void> {
    let next = from;
    for (;;) {
      const rows = this.#rows.get(next) as unknown as Rows;
      if (rows.first === null) return;
      const numbers = {
        terms: numbersOf(rows.terms),
        kinds: numbersOf(rows.kinds),
        checksums: numbersOf(rows.checksums),
        lengths: numbersOf(rows.lengths),
      };
      const count = numbers.lengths.length;
      if (rows.first !== next || rows.last !== next + count - 1)
        throw corruption(`entries are missing from ${next} on`);
      for (let at = 0; at < count;) {
        const start = at;
        let total = 0;
        while (at < count && (at === start || total + numbers.lengths[at] <= maxBytes)) total += numbers.lengths[at++];
        yield this.#pack(next + start, numbers, start, at);
      }
      next += count;
    }
  }

  #pack(first: number, numbers: Numbers, start: number, stop: number): PackedEntries {
    const { bytes } = this.#bytes.get(first, first + stop - start - 1) as { bytes: Uint8Array<ArrayBuffer> };
    const terms = Float64Array.from(numbers.terms.slice(start, stop));
    const kinds = Uint8Array.from(numbers.kinds.slice(start, stop));
    const ends = new Float64Array(stop - start);
    let from = 0;
    for (let i = 0; i < ends.length; i++) {
      ends[i] = from + numbers.lengths[start + i];
      const checksum = entryChecksum(first + i, terms[i], kinds[i], bytes.subarray(from, ends[i]));
      if (checksum !== numbers.checksums[start + i]) {
        throw corruption(`entry ${first + i} is damaged: its checksum differs`);
      }
      from = ends[i];
    }
    return { first, terms, kinds, ends, bytes };
  }
}

/** The most rows read in one call. */
const MAX_PACKED_ENTRIES = 4_096;

/** Comma-separated lists of numbers; all null if there is no row. */
interface Rows {
  readonly first: number | null;
  readonly last: number;
  readonly terms: string;
  readonly kinds: string;
  readonly checksums: string;
  readonly lengths: string;
}

type Numbers = Record<'terms' | 'kinds' | 'checksums' | 'lengths', number[]>;

function numbersOf(list: string): number[] {
  try {
    return JSON.parse(`[${list}]`);
  } catch {
    throw corruption('the numbers of an entry are damaged');
  }
}
