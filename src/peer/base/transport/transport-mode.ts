/** The transports that a peer uses. With `both`, it prefers the one that is more likely to work. */
export const TRANSPORT_MODES = ['tcp', 'utp', 'both'] as const;
export type TransportMode = (typeof TRANSPORT_MODES)[number];
