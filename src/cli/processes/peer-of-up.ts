/**
 * Marks the peer that `up` starts. Its `--host` and `--interface` are the addresses of the instances, and no choice of the
 * user, so it may still download from anywhere.
 */
export const PEER_OF_UP_VARIABLE = 'SWARMKEEPER_PEER_OF_UP';
