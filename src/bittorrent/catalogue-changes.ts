// How a seeder follows the catalogue of a Swarmkeeper cluster. An RSS feed has only the newest torrents, and cannot say that one was retired.
// So our feed has an `<atom:link>` with the relation CHANGES_RELATION, which leads to this JSON. On a private tracker, all URLs have the passkey.

export const CHANGES_RELATION = 'urn:swarmkeeper:changes';

/** The reply to `GET /torrents/changes.json?after=CURSOR`. Without a cursor, or with that of another cluster, it begins with the first torrent. */
export interface CatalogueChanges {
  /** The present state of each torrent that has changed since the cursor, in the order of the changes. */
  readonly changes: readonly CatalogueChange[];
  /** For the next request, to any instance. */
  readonly cursor: string;
  /** True if further changes are waiting. */
  readonly hasMore: boolean;
  /** True if the cursor was that of another cluster, as after a restore. What follows may then be older than what the seeder knows. */
  readonly isReset: boolean;
  /** The URLs of these changes at all instances, also at those that are down. */
  readonly urls: readonly string[];
}

export interface CatalogueChange {
  /** The torrent file is `SHA1.torrent`, beside `changes.json` and with the same `passkey`. It is missing while the content is blocked. */
  readonly sha1: string;
  readonly isRetired: boolean;
}
