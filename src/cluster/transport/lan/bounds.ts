/** All limits of the LAN transport. Times are in milliseconds of the monotonic clock. */

/** Maximum number of connections that have not proven the key yet. A further one replaces the oldest. */
export const MAX_UNPROVEN = 32;
/** Time for a connection to finish TLS and the handshake. A long election timeout extends it. */
export const HANDSHAKE_MS = 2_000;
/** Time for the other system to accept a dial, and for a greeting. */
export const DIAL_MS = 2_000;
/** The longest frame before the handshake is complete. */
export const MAX_HANDSHAKE_BYTES = 512;
/** The most dials in progress at a time. */
export const MAX_DIALS = 16;
/** Pause before the second dial in a row. It doubles up to MAX_REDIAL_MS. */
export const REDIAL_MS = 5;
export const MAX_REDIAL_MS = 1_000;
/** How long the larger incarnation waits for the smaller one to dial. */
export const DIAL_GRACE_MS = 250;
/**
 * A dial that is unanswered for this long is restarted when its peer is heard. The network may be back, and the system would
 * retransmit a lost SYN only after a second.
 */
export const STUCK_DIAL_MS = 200;
/** A connection that has sent nothing else for this long sends a pulse with the next round of chores. */
export const PULSE_MS = 150;
/**
 * A connection that is silent for this long while its peer's datagrams arrive is stuck in a TCP retransmission with growing
 * backoff. It is replaced when datagrams have arrived between STRANDED_TICKS different ticks, which is faster than waiting. A process
 * that merely stalled, even several times, would have sent a pulse by then.
 */
export const STALLED_MS = 1_000;
export const STRANDED_TICKS = 3;
/** A connection that is silent for this long is closed. A long election timeout extends it. */
export const SILENT_MS = 10_000;
/** Time for the peer to read a goodbye. */
export const GOODBYE_MS = 300;
/** After a connection that lasted less than this, the next dial is delayed as if the dial had failed. */
export const STABLE_MS = 1_000;
/** A peer that has been neither connected nor heard for this long is forgotten. */
export const FORGET_MS = 60_000;
/** Pause before an address without a linked member is greeted again. It doubles up to MAX_GREET_MS. */
export const GREET_MS = 250;
export const MAX_GREET_MS = 5_000;
/** How long the address of a lost member is greeted, if the operator did not give it. */
export const REMEMBER_MS = 3_600_000;
/** How often a name is looked up while that fails, or while a member is missing. */
export const RESOLVE_MS = 2_000;
/** How often it is looked up otherwise. It may gain the addresses of members that this instance has never heard of. */
export const RECHECK_MS = 10_000;
/** The most addresses of members to remember. */
export const MAX_KNOWN_ADDRESSES = 32;
/** How often members tell each other who else is there, if multicast does not reach all of them. */
export const INTRODUCE_MS = 2_000;
/** After this long without a multicast datagram from a peer, it is asked for unicast ones. */
export const MULTICAST_LOST_MS = 1_000;
/** A datagram is not copied to a connection with more bytes than this in its queue. */
export const MAX_RELAY_QUEUED_BYTES = 64 << 10;
/** The shortest interval between announcements that greet new instances. */
export const ANNOUNCE_PAUSE_MS = 20;
/** How many datagrams may be reordered. */
export const REPLAY_WINDOW = 64;
/** How many datagrams sent before a pulse may still arrive after it. */
export const PULSE_SLACK = 8;
/** The shortest interval between warnings that no named member can be reached. It doubles with each warning. */
export const WARN_MS = 10_000;
export const MAX_WARN_MS = 3_600_000;
/** The transport announces itself after this long without a broadcast. */
export const ANNOUNCE_MS = 200;
/** After a stall of this length, the event loop does not judge the silence of others. */
export const STALL_MS = 200;
