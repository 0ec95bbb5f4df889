import type { MemberId } from '../replicated-log.ts';
import type { LogEntry } from '../storage/log-entry.ts';
import type { Identity } from '../storage/log-store.ts';
import type { Refusal } from './log-messages.ts';

/** The file at `path` holds the state machine with everything up to `index`. */
export interface RestoredSnapshot {
  readonly index: number;
  readonly path: string;
  /** Deletes the file. The engine then has no such snapshot. */
  remove(): void;
}

/** A batch that a client wants to append to the log. */
export interface Proposal {
  readonly batch: Uint8Array;
  /** For `LogServer`: the client, and the ID it gave the proposal. */
  readonly client: object;
  readonly id: number;
}

/** A committed entry, with its proposal if it was proposed on this instance. */
export interface CommittedEntry extends LogEntry {
  readonly proposal?: Proposal;
}

/**
 * Decides about proposals and keeps the log. Each proposal ends in exactly one call of `LogServer.publish` or `LogServer.reject`.
 * Published proposals keep the order in which they arrived.
 */
export interface LogEngine {
  readonly identity: Identity;
  /** The oldest entry that is still in the log; `lastIndex + 1` if the log is empty. */
  readonly firstIndex: number;
  /**
   * The last entry on this instance's disk. Entries after the commit index may still be removed. If the other members were
   * faster, some committed entries may not be on this disk yet: see `LogServer.saved`.
   */
  readonly lastIndex: number;
  /** The newest snapshot received from another instance, as a file. */
  readonly restored: RestoredSnapshot | undefined;
  /** Returns committed entries from `from` on, at least one. The engine still owns them; clients receive copies. */
  read(from: number, maxBytes: number, maxEntries: number): LogEntry[];
  /**
   * Called when a client needs the entries after `after`, and neither `read` nor `restored` provides them. An engine that can get them from
   * elsewhere returns true and later calls `LogServer.committed` or `LogServer.restore`.
   */
  obtain(after: number): boolean;
  /** Reports that the entries up to `index` are no longer needed. The engine may keep them anyway. */
  trimTo(index: number): void;
  propose(proposals: readonly Proposal[]): void;
  transferMastership(): Promise<void>;
  /** @returns the reason for a refusal; undefined once the member is removed */
  removeMember(member: MemberId): Promise<Refusal | undefined>;
  /** Sends a message to another instance if it can leave immediately. Takes ownership of the bytes. */
  send(to: MemberId, message: Uint8Array): void;
  /** Reports that the thread that answers clients has everything that was committed before this instance became the master. */
  serving(): void;
}
