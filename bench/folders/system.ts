import type { Machine } from '../../test/network/shaped-lan.ts';

/** The name of the folder, on every machine. */
export const FOLDER = 'lesson';

export interface Seat {
  readonly machine: Machine;
  /** Contains FOLDER, and the data of the programs. */
  readonly home: string;
}

/** A program that keeps copies of a folder equal to the original. */
export interface FolderSystem {
  readonly name: string;
  /** Returns how long to watch an idle follower of this many files. Undefined if a new process starts for each copy. */
  readonly idleSeconds?: (files: number) => number;
  /** True if it has `usedBytes`. */
  readonly hasProbe?: boolean;
  /** Starts the programs. The first copy may begin at any time. @param isProbed asks for `usedBytes`, which has a cost */
  start(publisher: Seat, followers: readonly Seat[], isProbed: boolean): Promise<RunningSystem>;
}

export interface RunningSystem {
  /** The process that sends the folder, unless a new one starts for each copy. */
  readonly publisherPid?: number;
  /** The same for the first follower. */
  readonly followerPid?: number;
  /** Called at the start and after each change. Resolves once the system reports that all copies are complete, if it reports that. */
  update(): Promise<void>;
  /** Lets the publisher collect its garbage, and returns the memory that it still uses. */
  usedBytes?(): Promise<number>;
  stop(): Promise<void>;
}
