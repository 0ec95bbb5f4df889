/** The name of the peer's database. Commands look for it without loading the store. */
export const PEER_FILE = 'peer.db';
/** How long to wait while another process writes to the database. */
export const BUSY_MS = 5_000;
