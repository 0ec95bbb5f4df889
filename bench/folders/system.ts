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
  /** Starts the programs. The first copy may begin at any time. */
  start(publisher: Seat, followers: readonly Seat[]): Promise<RunningSystem>;
}

export interface RunningSystem {
  /** Called at the start and after each change. Resolves once the system reports that all copies are complete, if it reports that. */
  update(): Promise<void>;
  stop(): Promise<void>;
}
