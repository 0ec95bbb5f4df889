import type { Message } from '../consensus/messages.ts';

/** Kinds of messages between members, for `MemberTransport.send`. */
export const KIND_CONSENSUS = 1;
/** The founding of a cluster, see ../raft/genesis-codec.ts. */
export const KIND_GENESIS = 2;
/** Messages between the clients of the log on different instances of one formed cluster. */
export const KIND_CLIENT = 3;
/** The sender's problems: on each connection, after each change, and every five seconds. */
export const KIND_HEALTH = 4;
/** The consensus message `reminder`. */
export const KIND_REMINDER = 5;
/** Feature levels, see feature-levels.ts. */
export const KIND_LEVELS = 6;
/** Measures the round trip, see round-trips.ts. */
export const KIND_ECHO = 7;
/** Whom the sender is connected to, see member-contacts.ts. */
export const KIND_CONTACTS = 8;
/** The names of the members and how they were started, see member-profiles.ts. */
export const KIND_PROFILES = 9;
/** See ../raft/commit-reports.ts. */
export const KIND_COMMIT_RULE = 10;

export function kindOf({ type }: Message): number {
  return type === 'reminder' ? KIND_REMINDER : KIND_CONSENSUS;
}
