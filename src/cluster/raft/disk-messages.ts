import type { SharedLatencies } from '../../runtime/latency.ts';
import type { LogSettings } from '../../runtime/logger.ts';
import type { HardState, Identity, LogBase, LogChange } from '../storage/log-store.ts';

export interface DiskThreadOptions {
  readonly folder: string;
  readonly cluster: string;
  /** The highest feature level that this program supports. */
  readonly level: number;
  /** Counts the durations of writes. */
  readonly latencies: SharedLatencies;
  readonly logging: LogSettings;
}

/** What the disk thread offers to the log thread. Each change is durable when its call is answered. */
export interface DiskCalls {
  /** Answered after the whole log was sent, in pieces of `PackedEntries`. */
  content(): DiskContent;
  write(change: LogChange): void;
  /** The usual write, of one batch and nothing else. It is cheaper to copy to the thread. */
  append(index: number, term: number, batch: Uint8Array): void;
  saveGenesis(genesis: string, cluster: FoundedCluster | undefined): void;
  renewIdentity(): void;
  trim(index: number, membership: string): void;
  /** See `../engine/precedence.ts`. */
  takePrecedence(): void;
}

/** The content of the disk at the start of this run. */
export interface DiskContent {
  readonly identity: Identity;
  readonly hardState: HardState;
  readonly base: LogBase;
  readonly genesis: string;
  readonly lastIndex: number;
}

/** The cluster that a log now belongs to, and the membership that the log begins with. */
export interface FoundedCluster {
  readonly uuid: string;
  readonly membership: string;
}
