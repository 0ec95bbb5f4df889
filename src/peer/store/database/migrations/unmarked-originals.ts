import { birthMsOf } from '../../../disk/file-identity.ts';
import type { PeerDatabase } from '../database.ts';

/**
 * Returns the test of whether a file is an original, for a share of release 0.5.0 or older. Those did not mark uploads. But
 * an upload is older than its content, unlike a restored file.
 */
export function unmarkedOriginals(database: PeerDatabase, sha1: string): (identity: string) => boolean {
  const addedMs = database.added(sha1) ?? 0;
  return (identity) => (birthMsOf(identity) ?? Number.POSITIVE_INFINITY) > addedMs;
}
