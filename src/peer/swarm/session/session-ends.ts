// When and why a connection ends. A peer without contents needs this too, and should not load the sessions for it.

/** A peer must send its handshake within this time after connecting. */
export const HANDSHAKE_MS = 10_000;

export const CLOSED_BY_PEER = 'the peer closed the connection';
export const CLOSED_BEFORE_HANDSHAKE = 'the peer closed the connection before its handshake';

/** Why a connection ended: we chose so, the peer left or broke a rule, the link broke, or nothing arrived. */
export type EndCause = 'us' | 'peer' | 'broken' | 'silence';
