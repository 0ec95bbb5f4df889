// The states of many files, in one block of memory. As objects, they would take four times as much. States change, so
// each thread has its own table, and the others get copies of its rows.

import type { FileRun } from '../../bittorrent/files/file-runs.ts';
import type { FileState } from './file-layer.ts';

/** It has a row for each file, by index. */
export interface StateTable {
  readonly rows: DataView;
}

/** Undefined for a missing file, and null for a file of which nothing is known. */
export type KnownState = FileState | undefined | null;

/** The states of some files. */
export interface StateChanges {
  readonly indexes: Uint32Array;
  /** In the order of `indexes`. */
  readonly states: StateTable;
}

// A row has a kind, the length, the inode, and two times of 96 bits. 64 bits would end in the year 2262.
const BYTES_AT = 1;
const INODE_AT = 9;
const MTIME_AT = 17;
const CTIME_AT = 29;
const ROW_BYTES = 41;
const UNKNOWN = 0;
const MISSING = 1;
const PRESENT = 2;

/** @param stateOf by default, nothing is known */
export function stateTable(count: number, stateOf?: (index: number) => KnownState): StateTable {
  const table = { rows: new DataView(new ArrayBuffer(count * ROW_BYTES)) };
  if (stateOf) for (let index = 0; index < count; index++) setState(table, index, stateOf(index));
  return table;
}

export function rowCount({ rows }: StateTable): number {
  return rows.byteLength / ROW_BYTES;
}

/** Nothing is known of a file beyond the last row. */
export function stateIn(table: StateTable, index: number): KnownState {
  const kind = kindIn(table, index);
  if (kind !== PRESENT) return kind === MISSING ? undefined : null;
  const { rows } = table;
  const at = index * ROW_BYTES;
  return {
    bytes: rows.getFloat64(at + BYTES_AT, true),
    mtimeNs: timeAt(rows, at + MTIME_AT),
    ctimeNs: timeAt(rows, at + CTIME_AT),
    inode: rows.getBigInt64(at + INODE_AT, true),
  };
}

export function setState({ rows }: StateTable, index: number, state: KnownState): void {
  const at = index * ROW_BYTES;
  rows.setUint8(at, state ? PRESENT : state === undefined ? MISSING : UNKNOWN);
  if (!state) return;
  rows.setFloat64(at + BYTES_AT, state.bytes, true);
  rows.setBigInt64(at + INODE_AT, state.inode, true);
  setTime(rows, at + MTIME_AT, state.mtimeNs);
  setTime(rows, at + CTIME_AT, state.ctimeNs);
}

export function isKnown(table: StateTable, index: number): boolean {
  return kindIn(table, index) !== UNKNOWN;
}

/** Returns `FileState.bytes`, without creating the state; undefined unless the file is known to be there. */
export function bytesOnDisk(table: StateTable, index: number): number | undefined {
  return kindIn(table, index) === PRESENT ? table.rows.getFloat64(index * ROW_BYTES + BYTES_AT, true) : undefined;
}

/** Returns whether both tables have a file, in the same state. */
export function haveSameState(one: StateTable, index: number, other: StateTable, otherIndex: number): boolean {
  if (kindIn(one, index) !== PRESENT || kindIn(other, otherIndex) !== PRESENT) return false;
  const start = index * ROW_BYTES;
  const otherStart = otherIndex * ROW_BYTES;
  for (let at = BYTES_AT; at < ROW_BYTES; at += 4) {
    if (one.rows.getInt32(start + at) !== other.rows.getInt32(otherStart + at)) return false;
  }
  return true;
}

export function copyStates(source: StateTable, { from, to, count }: FileRun, target: StateTable): void {
  bytesOf(target).set(bytesOf(source).subarray(from * ROW_BYTES, (from + count) * ROW_BYTES), to * ROW_BYTES);
}

/** Returns a new table that has only the files of these runs, at their later indexes. */
export function statesOfRuns(source: StateTable, runs: readonly FileRun[], count: number): StateTable {
  const table = stateTable(count);
  for (const run of runs) copyStates(source, run, table);
  return table;
}

/** Returns a copy of a table, with this many rows. */
export function resized(source: StateTable, count = rowCount(source)): StateTable {
  return statesOfRuns(source, [{ from: 0, to: 0, count: Math.min(count, rowCount(source)) }], count);
}

export function changesAt(source: StateTable, wanted: Iterable<number>): StateChanges {
  const indexes = Uint32Array.from(wanted);
  const states = stateTable(indexes.length);
  for (let at = 0; at < indexes.length; at++) copyRow(source, indexes[at], states, at);
  return { indexes, states };
}

export function applyChanges(target: StateTable, { indexes, states }: StateChanges): void {
  for (let at = 0; at < indexes.length; at++) copyRow(states, at, target, indexes[at]);
}

export function copyRow(source: StateTable, index: number, target: StateTable, targetIndex: number): void {
  const start = index * ROW_BYTES;
  const targetStart = targetIndex * ROW_BYTES;
  target.rows.setUint8(targetStart, source.rows.getUint8(start));
  for (let at = BYTES_AT; at < ROW_BYTES; at += 4)
    target.rows.setInt32(targetStart + at, source.rows.getInt32(start + at));
}

/** Returns a view of the rows, for `moving` and `freeBuffer`. */
export function bytesOf({ rows }: StateTable): Uint8Array {
  return new Uint8Array(rows.buffer, rows.byteOffset, rows.byteLength);
}

function kindIn({ rows }: StateTable, index: number): number {
  const at = index * ROW_BYTES;
  return at < rows.byteLength ? rows.getUint8(at) : UNKNOWN;
}

function timeAt(rows: DataView, at: number): bigint {
  const low = rows.getBigInt64(at, true);
  const high = rows.getInt32(at + 8, true);
  return high === 0 ? low : low + (BigInt(high) << 64n);
}

function setTime(rows: DataView, at: number, ns: bigint): void {
  const low = BigInt.asIntN(64, ns);
  rows.setBigInt64(at, low, true);
  rows.setInt32(at + 8, low === ns ? 0 : Number((ns - low) >> 64n), true);
}
