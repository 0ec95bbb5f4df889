// FILE and MADE belong to the path, so that a small change to a large folder writes little. Each version passes their
// key, `CONTENT.owner`, on to the next. CHUNK stays a plain table by sha1, because users read it.

import { earlierIndex, type FileRun, outsideRuns, reversedRuns } from '../../../bittorrent/files/file-runs.ts';
import { FILES_PER_ROW, type FileTable } from './database-format.ts';
import { nextSlots, type Slots, slotOf } from './slots.ts';
import type { Statements } from './statements.ts';

/** Where the entries of a content's files are. */
export interface EntryKeys {
  /** `CONTENT.owner`. */
  readonly owner: string;
  readonly slots: Slots;
}

/** The rows of FILE or MADE for one content, not parsed yet. They can move to another thread without a copy. */
export interface PackedEntries {
  /** The JSON of all rows in UTF-8, and for each row its first slot and its length. */
  readonly bytes: Uint8Array;
  readonly rows: readonly (readonly [first: number, length: number])[];
  readonly slots: Slots;
}

type Row = (string | null)[];
/** Undefined removes an entry. */
type Changes = Iterable<readonly [number, string | undefined]>;

/** Returns a function that gives the entry of a file by its index. It parses only the rows that are needed. */
export function entryReader({ bytes, rows, slots }: PackedEntries): (index: number) => string | undefined {
  const ranges = new Map<number, readonly [start: number, length: number]>();
  let end = bytes.byteOffset;
  for (const [first, length] of rows) {
    ranges.set(first, [end, length]);
    end += length;
  }
  return rowReader(slots, (first) => {
    const range = ranges.get(first);
    return range ? JSON.parse(Buffer.from(bytes.buffer, ...range).toString()) : [];
  });
}

/** It keeps only the row of the last file, because all rows together would take more memory than the rest of an update. */
function rowReader(slots: Slots, rowAt: (first: number) => Row): (index: number) => string | undefined {
  let last: { readonly first: number; readonly row: Row } | undefined;
  return (index) => {
    const slot = slotOf(slots, index);
    const first = firstOfRow(slot);
    if (last?.first !== first) last = { first, row: rowAt(first) };
    return last.row[slot - first] ?? undefined;
  };
}

/** The table FILE or MADE, which has a text for each file. The caller provides the transaction. */
export class FileEntries {
  readonly #sql: Statements;
  readonly #table: FileTable;

  constructor(sql: Statements, table: FileTable) {
    this.#sql = sql;
    this.#table = table;
  }

  packed({ owner, slots }: EntryKeys): PackedEntries {
    const all = `SELECT CAST(group_concat(entries, '') AS BLOB) AS bytes,
      json_group_array(json_array(first, octet_length(entries))) AS rows FROM ${this.#table} WHERE owner = ?`;
    const [{ bytes, rows }] = this.#sql.all<{ bytes: Uint8Array | null; rows: string }>(all, owner);
    return { bytes: bytes ?? new Uint8Array(0), rows: JSON.parse(rows), slots };
  }

  /** Returns a function that gives the entry of a file by its index, until the table changes. */
  reader({ owner, slots }: EntryKeys): (index: number) => string | undefined {
    return rowReader(slots, (first) => this.#row(owner, first));
  }

  /** Returns whether any entry contains a text that JSON does not escape. */
  includes({ owner }: EntryKeys, text: string): boolean {
    const sql = `SELECT 1 FROM ${this.#table} WHERE owner = ? AND instr(entries, ?) LIMIT 1`;
    return this.#sql.value(sql, owner, text) !== undefined;
  }

  /** Yields each entry with the index of its file. */
  *all({ owner, slots }: EntryKeys): Generator<readonly [number, string]> {
    const bySlot = slots && reversedRuns(slots);
    const firsts = `SELECT first FROM ${this.#table} WHERE owner = ? ORDER BY first`;
    for (const { first } of this.#sql.all<{ first: number }>(firsts, owner)) {
      for (const [at, entry] of this.#row(owner, first).entries())
        if (entry !== null) yield [slotOf(bySlot, first + at), entry];
    }
  }

  /** @param changes by file index. It holds one row at a time, so neighbours should come together */
  write({ owner, slots }: EntryKeys, changes: Changes): void {
    const bySlot = Iterator.from(changes).map(([index, entry]) => [slotOf(slots, index), entry] as const);
    this.#writeSlots(owner, bySlot);
  }

  /**
   * Arranges the entries for the next version. Those of files in no run are deleted, but not that of the folder.
   * @param count of the next version's files
   * @returns its slots
   */
  renumber({ owner, slots }: EntryKeys, runs: readonly FileRun[], count: number): Slots {
    const next = nextSlots(slots, runs, count);
    const rows = new Map<number, Row>();
    const entryAt = (slot: number) => {
      const first = firstOfRow(slot);
      if (!rows.has(first)) rows.set(first, this.#row(owner, first));
      return rows.get(first)![slot - first] ?? undefined;
    };
    const last = this.#sql.value<number>(`SELECT max(first) FROM ${this.#table} WHERE owner = ?`, owner);
    if (last === undefined) return next.slots;
    const changes = new Map<number, string | undefined>();
    for (const slot of outsideRuns(reversedRuns(next.staying), last + FILES_PER_ROW)) changes.set(slot, undefined);
    for (const index of outsideRuns(next.staying, count)) {
      const earlier = earlierIndex(runs, index);
      if (earlier !== undefined) changes.set(slotOf(next.slots, index), entryAt(slotOf(slots, earlier)));
    }
    this.#writeSlots(owner, changes);
    return next.slots;
  }

  remove(owner: string): void {
    this.#sql.run(`DELETE FROM ${this.#table} WHERE owner = ?`, owner);
  }

  #writeSlots(owner: string, changes: Changes): void {
    let open: { readonly first: number; readonly row: Row; isChanged: boolean } | undefined;
    const save = () => open?.isChanged && this.#save(owner, open.first, open.row);
    for (const [slot, entry] of changes) {
      const first = firstOfRow(slot);
      if (open?.first !== first) {
        save();
        open = { first, row: this.#row(owner, first), isChanged: false };
      }
      if ((open.row[slot - first] ?? undefined) === entry) continue;
      open.row[slot - first] = entry ?? null;
      open.isChanged = true;
    }
    save();
  }

  #save(owner: string, first: number, row: Row): void {
    const save = `INSERT INTO ${this.#table} VALUES (?, ?, ?) ON CONFLICT DO UPDATE SET entries = excluded.entries`;
    if (row.some((entry) => entry !== null)) this.#sql.run(save, owner, first, JSON.stringify(row));
    else this.#sql.run(`DELETE FROM ${this.#table} WHERE owner = ? AND first = ?`, owner, first);
  }

  #row(owner: string, first: number): Row {
    const read = `SELECT entries FROM ${this.#table} WHERE owner = ? AND first = ?`;
    return this.#sql.parsed(this.#sql.value(read, owner, first)) ?? [];
  }
}

function firstOfRow(slot: number): number {
  return Math.floor(slot / FILES_PER_ROW) * FILES_PER_ROW;
}
