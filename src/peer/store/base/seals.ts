// The states in which the files of a content may be read. The main thread keeps them, and each call to the reading
// thread brings those of its range of files.

import { LazyMap } from '../../../runtime/lazy-collections.ts';
import {
  applyChanges,
  type StateChanges,
  type StateTable,
  setState,
  stateIn,
  statesOfRuns,
} from '../../disk/state-table.ts';
import type { FileStates, Seal, SealOf } from './sealed-files.ts';

/** The seals of consecutive files. */
export interface SealRange {
  /** The index of the first one. */
  readonly first: number;
  readonly states: StateTable;
  /** Indexes of files that this peer is writing to. */
  readonly written: readonly number[];
}

export class Seals {
  readonly #states: StateTable;
  /** The number of unfinished writes to each file that has any. */
  readonly #writes = new LazyMap<number, number>();

  /** @param states it becomes this object's own table */
  constructor(states: StateTable) {
    this.#states = states;
  }

  /** See `SealOf`. */
  of(index: number): Seal | null {
    return this.#writes.has(index) ? 'writing' : stateIn(this.#states, index);
  }

  /** Takes the changes of the writing thread. */
  apply(changes: StateChanges): void {
    applyChanges(this.#states, changes);
  }

  /** Takes states that a reader has found. */
  accept(states: FileStates): void {
    for (const [index, state] of states) setState(this.#states, index, state);
  }

  /** Counts writes that begin (1) or end (-1). */
  countWrites(indexes: readonly number[], step: 1 | -1): void {
    for (const index of indexes) {
      const writes = (this.#writes.get(index) ?? 0) + step;
      if (writes > 0) this.#writes.set(index, writes);
      else this.#writes.delete(index);
    }
  }

  /** Returns the seals from index `first` up to, but not including, `end`. */
  range(first: number, end: number): SealRange {
    const count = end - first;
    const states = statesOfRuns(this.#states, [{ from: first, to: 0, count }], count);
    return { first, states, written: [...this.#writes.keys()].filter((index) => index >= first && index < end) };
  }
}

export function sealsIn({ first, states, written }: SealRange): SealOf {
  return (index) => (written.includes(index) ? 'writing' : stateIn(states, index - first));
}
