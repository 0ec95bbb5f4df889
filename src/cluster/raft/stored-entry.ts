import type { Persist } from '../consensus/effects.ts';
import type { Entry } from '../consensus/entry.ts';
import { FIRST_LEVEL, type Membership, membershipOf, NO_MEMBERS } from '../consensus/membership.ts';
import { KIND_BATCH } from '../engine/log-messages.ts';
import { ownBytes } from '../engine/message-flow.ts';
import type { LogEntry } from '../storage/log-entry.ts';
import type { LogChange } from '../storage/log-store.ts';
import { type PackedEntries, unpack } from '../storage/packed-entries.ts';

// Converts entries of the consensus core to and from their form in log.db.

/** The first entry of a master's term. */
export const KIND_NOOP = 1;
/** Its batch is the membership from this entry on. */
export const KIND_MEMBERSHIP = 2;

export function toStored({ index, term, kind, data, membership }: Entry): LogEntry {
  switch (kind) {
    case 'batch':
      return { index, term, kind: KIND_BATCH, batch: data };
    case 'noop':
      return { index, term, kind: KIND_NOOP, batch: data };
    case 'membership':
      return { index, term, kind: KIND_MEMBERSHIP, batch: Buffer.from(formatMembership(membership as Membership)) };
  }
}

/** @throws {SyntaxError} if it is not an entry of this engine */
export function fromStored({ index, term, kind, batch }: LogEntry): Entry {
  switch (kind) {
    case KIND_BATCH:
      return { index, term, kind: 'batch', data: batch, membership: null };
    case KIND_NOOP:
      return { index, term, kind: 'noop', data: batch, membership: null };
    case KIND_MEMBERSHIP: {
      const membership = parseMembership(Buffer.from(batch).toString());
      return { index, term, kind: 'membership', data: new Uint8Array(0), membership };
    }
    default:
      throw new SyntaxError(`log entry ${index} has the unknown kind ${kind}`);
  }
}

/** Returns the change for the disk thread to write. */
export function toChange({ hardState, truncateFrom, snapshot, entries }: Persist): LogChange {
  return {
    // Posting a view would copy its whole buffer.
    entries: entries.map(toStored).map((entry) => ({ ...entry, batch: ownBytes(entry.batch) })),
    level: levelOf({ snapshot, entries }),
    hardState: hardState === null ? null : { ...hardState, vote: hardState.vote ?? undefined },
    truncateFrom,
    reset:
      snapshot === null
        ? null
        : {
            base: { ...snapshot.meta, membership: formatMembership(snapshot.meta.membership) },
            keepLater: snapshot.keepLater,
          },
  };
}

/** Returns the entry if one batch is all that must be written. */
export function onlyBatchOf({ hardState, truncateFrom, snapshot, entries }: Persist): Entry | undefined {
  const isAlone = hardState === null && truncateFrom === null && snapshot === null && entries.length === 1;
  return isAlone && entries[0].kind === 'batch' ? entries[0] : undefined;
}

/** Returns the highest feature level in what is written. */
export function levelOf({ snapshot, entries }: Pick<Persist, 'snapshot' | 'entries'>): number {
  let level = snapshot?.meta.membership.level ?? FIRST_LEVEL;
  for (const { membership } of entries) if (membership !== null) level = Math.max(level, membership.level);
  return level;
}

/** Appends the entries that the disk thread read. @throws {SyntaxError} if one is not an entry of this engine */
export function unpackEntries(packed: PackedEntries, into: Entry[]): void {
  unpack(packed, (entry) => into.push(fromStored(entry)));
}

/** Formats a membership as JSON, so that a person can read it in the file. The first level is omitted. */
export function formatMembership({ voters, learners, level }: Membership): string {
  return JSON.stringify({ voters, learners, ...(level > FIRST_LEVEL && { level }) });
}

/** @throws {SyntaxError} */
export function parseMembership(text: string): Membership {
  if (text === '') return NO_MEMBERS;
  const { voters, learners, level = FIRST_LEVEL } = JSON.parse(text) as Partial<Membership>;
  if (!isIds(voters) || !isIds(learners) || !isLevel(level))
    throw new SyntaxError(`invalid membership in the log: ${text}`);
  return membershipOf(voters, learners, level);
}

function isLevel(value: unknown): value is number {
  return Number.isInteger(value) && (value as number) >= FIRST_LEVEL;
}

function isIds(value: unknown): value is string[] {
  return Array.isArray(value) && value.every((id) => typeof id === 'string');
}
