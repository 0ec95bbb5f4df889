/** The interface of a system under test: three members with one master, and clients that send requests all the time. */
import type { Setup } from '../engines.ts';
import type { Client } from './client.ts';
import type { Steps } from './steps.ts';

export const MEMBERS = 3;

export type FaultName = 'kill' | 'stop' | 'terminate' | 'step-down';

export interface System {
  readonly name: string;
  /** The faults that can be caused; all by default. */
  readonly faults?: readonly FaultName[];
  /**
   * @param directory an empty directory for this system alone
   * @param setup what our own instances use
   */
  start(directory: string, setup: Setup): Promise<RunningSystem>;
}

export interface RunningSystem {
  readonly members: readonly Member[];
  /** Runs before each fault. */
  prepare?(): Promise<void>;
  /** Resolves with the master once all members agree on it and have applied everything that it has committed. */
  settled(): Promise<Member>;
  /** Makes another member the master instead of `master`. Resolves when that is done. */
  stepDown(master: Member): Promise<void>;
  /** Clients of this system. If they ask a single member, it is `survivor`. */
  clients(survivor: Member): Promise<Client[]>;
  /** How the master was elected, if the system can tell. */
  steps?(master: Member): Promise<Steps>;
  close(): Promise<void>;
}

export interface Member {
  readonly name: string;
  readonly pid: number;
  kill(signal: NodeJS.Signals): void;
  /** Resolves when the member's process has ended. */
  readonly ended: Promise<unknown>;
  /** Restarts it with the same ports and data. Resolves when it listens. */
  restart(): Promise<void>;
}
