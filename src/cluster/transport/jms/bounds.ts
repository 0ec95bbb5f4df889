/**
 * All limits of the JMS transport. Times are in milliseconds of the monotonic clock. A long election timeout extends those that end a
 * connection after a silence.
 */

/** Time for a broker to accept a connection, the login and the subscriptions. */
export const CONNECT_MS = 10_000;
/** RabbitMQ deletes a queue that its creator has not begun to read after this time. */
export const UNUSED_QUEUE_MS = 3 * CONNECT_MS;
/** Pause before the second attempt in a row. It doubles up to MAX_RECONNECT_MS. */
export const RECONNECT_MS = 20;
export const MAX_RECONNECT_MS = 1_000;
/** After a connection that lasted less than this, the next attempt is delayed as if this one had failed. */
export const STABLE_MS = 5_000;
/** Every instance receives its own messages too. A broker that returns none for this long is given up. */
export const BROKER_SILENT_MS = 5_000;
/**
 * With several brokers, an instance that meets nobody for this long tries the next one: the others may have moved there. It stays
 * longer at the first broker, where lone instances meet.
 */
export const ALONE_MS = 3_000;
export const ALONE_AT_FIRST_MS = 10_000;
/** The shortest interval between two reports of failures. It doubles while the reason stays the same. */
export const REPORT_MS = 10_000;
export const MAX_REPORT_MS = 3_600_000;

/** The instance announces itself after this long without a broadcast. */
export const ANNOUNCE_MS = 200;
/** The broker drops announcements and keepalives that it could not deliver within this time. */
export const DATAGRAM_LIFE_MS = 2_000;
/** How often an instance checks that it still receives what is sent to itself. */
export const SELF_CHECK_MS = 1_000;
/** Pause before a greeting is repeated that got no reply. It doubles up to MAX_GREET_MS. */
export const GREET_MS = 250;
export const MAX_GREET_MS = 4_000;
/** The link to a peer that was silent for this long is closed. */
export const SILENT_MS = 10_000;
/** A peer that has been neither linked nor heard for this long is forgotten. */
export const FORGET_MS = 60_000;
/** Time for the last messages and the goodbye to reach the broker. */
export const GOODBYE_MS = 1_000;

/**
 * The most bytes of frames in one message of the broker. Artemis writes messages of 100 KiB and more to a file each.
 */
export const CHUNK_BYTES = 60_000;
/** Chunks, and bytes in them, that a peer has not acknowledged yet. The rest waits here and not at the broker. */
export const WINDOW_CHUNKS = 64;
export const WINDOW_BYTES = 1 << 20;
/** After this much without an acknowledgement, the receiver sends one immediately, otherwise with the next tick. */
export const ACK_CHUNKS = WINDOW_CHUNKS / 4;
export const ACK_BYTES = WINDOW_BYTES / 4;
/**
 * After this long without an acknowledgement, the sender asks for one. If the broker lost the last chunks of a window, no later one
 * would show it.
 */
export const ASK_MS = 250;
/** Messages that the broker may send before this process has read earlier ones. */
export const CREDIT = 200;

/** After a stall of this length, the event loop does not judge the silence of others. */
export const STALL_MS = 200;
