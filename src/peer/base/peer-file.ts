/** The name of the peer's database. Commands look for it without loading the store. */
export const PEER_FILE = 'peer.db';
