// The files of a scan: the table from which their torrent is written, and what the disk has said about each of them.

import { compareTables } from '../../../bittorrent/files/compare-tables.ts';
import { type FileRun, filterRuns, outsideRuns, reversedRuns } from '../../../bittorrent/files/file-runs.ts';
import type { FileTable } from '../../../bittorrent/files/file-table.ts';
import { grown } from '../../../bittorrent/files/growing-columns.ts';
import { hasPadName } from '../../../bittorrent/files/read-entries.ts';
import { TableBuilder } from '../../../bittorrent/files/table-builder.ts';
import { type Arrangement, arranged, runsOf } from '../../../bittorrent/pad-files.ts';
import { freeBuffer } from '../../../runtime/free-buffer.ts';
import { type Attributes, MODE_BITS } from '../../base/manifest/manifest.ts';
import type { FileState } from '../file-layer.ts';
import {
  bytesOf,
  copyStates,
  haveSameState,
  resized,
  type StateTable,
  setState,
  stateIn,
  stateTable,
} from '../state-table.ts';

/** Its columns are by file index, and never change. */
export interface FoundFiles {
  readonly table: FileTable;
  readonly states: StateTable;
  /** With the bit UNSETTLED. */
  readonly modes: Uint16Array;
  readonly mtimesUs: Float64Array;
  /** The number of files without `isSettled`. */
  readonly unsettled: number;
}

/** One of them, for code that deals with a few. */
export interface FoundFile extends Attributes {
  /** Inside the shared folder. Empty for a single file. */
  readonly path: readonly string[];
  /** In bytes. */
  readonly length: number;
  readonly executable: boolean;
  readonly state: FileState;
  /** False if it changed so recently that another change could leave it in the same state. */
  readonly isSettled: boolean;
}

const UNSETTLED = 0x8000;

/** Takes files in the order of their paths. Methods throw `ContentLayoutError`. */
export class FoundFilesBuilder {
  readonly #table = new TableBuilder();
  #states = stateTable(0);
  #modes = new Uint16Array(0);
  #mtimesUs = new Float64Array(0);

  add({ path, length, executable, mode, mtimeUs, state, isSettled }: FoundFile): this {
    const index = this.#reserve(1);
    const isUnmarked = path.length > 0 && hasPadName(path);
    this.#table.add({ path, length, executable, kind: isUnmarked ? 'pad' : 'file', isUnmarked });
    setState(this.#states, index, state);
    this.#modes[index] = isSettled ? mode : mode | UNSETTLED;
    this.#mtimesUs[index] = mtimeUs;
    return this;
  }

  /** Adds the files of another scan from index `first` up to, but not including, `end`. */
  copy(files: FoundFiles, first: number, end: number): void {
    const to = this.#reserve(end - first);
    this.#table.copy(files.table, first, end);
    copyStates(files.states, { from: first, to, count: end - first }, this.#states);
    this.#modes.set(files.modes.subarray(first, end), to);
    this.#mtimesUs.set(files.mtimesUs.subarray(first, end), to);
  }

  /** Call it once. @param name of the shared file or folder */
  finish(name: string): FoundFiles {
    const table = this.#table.finish(name);
    this.#resizeStates(table.length);
    const modes = this.#modes.slice(0, table.length);
    const unsettled = modes.reduce((sum, mode) => sum + Number(mode >= UNSETTLED), 0);
    return { table, states: this.#states, modes, mtimesUs: this.#mtimesUs.slice(0, table.length), unsettled };
  }

  /** @returns the index of the next file */
  #reserve(count: number): number {
    const index = this.#table.count;
    if (index + count <= this.#modes.length) return index;
    this.#modes = grown(this.#modes, index + count);
    this.#mtimesUs = grown(this.#mtimesUs, index + count);
    this.#resizeStates(this.#modes.length);
    return index;
  }

  #resizeStates(count: number): void {
    const former = this.#states;
    this.#states = resized(former, count);
    freeBuffer(bytesOf(former));
  }
}

export function foundAt({ table, states, modes, mtimesUs }: FoundFiles, index: number): FoundFile {
  return {
    path: table.pathOf(index).slice(1),
    length: table.lengthOf(index),
    executable: table.isExecutable(index),
    mode: modes[index] & MODE_BITS,
    mtimeUs: mtimesUs[index],
    state: stateIn(states, index)!,
    isSettled: modes[index] < UNSETTLED,
  };
}

export function* filesIn(files: FoundFiles): Generator<FoundFile, undefined> {
  for (let index = 0; index < files.table.length; index++) yield foundAt(files, index);
}

/** Yields the path of each file inside the shared folder, without building its state as `filesIn` does. */
export function* pathsOfFiles({ table }: FoundFiles): Generator<readonly string[], undefined> {
  for (let index = 0; index < table.length; index++) yield table.pathOf(index).slice(1);
}

/** Returns bytes that are the same for two scans if their files have the same paths, states and modes. */
export function bytesOfScan({ table, states, modes }: FoundFiles): Uint8Array[] {
  const plainModes = modes.map((mode) => mode & MODE_BITS);
  return [new Uint8Array(table.columns.memory), bytesOf(states), new Uint8Array(plainModes.buffer)];
}

/** @param files sorted by path @param path with slashes */
export function fileIn(files: FoundFiles, path: string): FoundFile | undefined {
  const index = positionOf(files.table, path);
  return isAt(files.table, index, path) ? foundAt(files, index) : undefined;
}

/** Returns whether a file has the same state and mode in two scans, and could not have changed without showing it. */
export function isUnchanged(earlier: FoundFiles, from: number, later: FoundFiles, to: number): boolean {
  return earlier.modes[from] < UNSETTLED && isAlike(earlier, from, later, to);
}

/** Returns the paths of the files that only one scan has, or that have another state in it. */
export function differentFiles(one: FoundFiles, other: FoundFiles): string[] {
  if (one === other) return [];
  const alike = filterRuns(compareTables(one.table, other.table), (from, to) => isAlike(one, from, other, to));
  const pathsOutside = ({ table }: FoundFiles, runs: readonly FileRun[]) =>
    outsideRuns(runs, table.length).map((index) => table.insideOf(index));
  return [...new Set([...pathsOutside(one, reversedRuns(alike)), ...pathsOutside(other, alike)])];
}

/** Returns what a scan would find after these changes. @param changes by path; undefined for a file that is gone */
export function withFiles(files: FoundFiles, changes: ReadonlyMap<string, FoundFile | undefined>): FoundFiles {
  if (changes.size === 0) return files;
  const { table } = files;
  const builder = new FoundFilesBuilder();
  let next = 0;
  for (const path of [...changes.keys()].sort()) {
    const index = positionOf(table, path);
    const file = changes.get(path);
    builder.copy(files, next, index);
    if (file) builder.add(file);
    next = isAt(table, index, path) ? index + 1 : index;
  }
  builder.copy(files, next, table.length);
  return builder.finish(table.top);
}

/** Returns the files in the order of a torrent. Nothing is known of its pad files. @throws {ContentLayoutError} */
export function arrangedFiles(files: FoundFiles, arrangement: Arrangement): FoundFiles {
  const table = arranged(files.table, arrangement);
  if (table === files.table) return files;
  const { order } = arrangement;
  const states = stateTable(order.length);
  const modes = new Uint16Array(order.length);
  const mtimesUs = new Float64Array(order.length);
  for (const run of runsOf(arrangement)) {
    const { from, to, count } = run;
    copyStates(files.states, run, states);
    modes.set(files.modes.subarray(from, from + count), to);
    mtimesUs.set(files.mtimesUs.subarray(from, from + count), to);
  }
  return { table, states, modes, mtimesUs, unsettled: files.unsettled };
}

/** Returns whether a file has the same state and mode in two scans. */
export function isAlike(one: FoundFiles, index: number, other: FoundFiles, otherIndex: number): boolean {
  const hasSameMode = (one.modes[index] & MODE_BITS) === (other.modes[otherIndex] & MODE_BITS);
  return hasSameMode && haveSameState(one.states, index, other.states, otherIndex);
}

/** Returns the index that a path has or would have in a sorted table. */
function positionOf(table: FileTable, path: string): number {
  let low = 0;
  let high = table.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (table.insideOf(middle) < path) low = middle + 1;
    else high = middle;
  }
  return low;
}

function isAt(table: FileTable, index: number, path: string): boolean {
  return index < table.length && table.insideOf(index) === path;
}
