// A file that the user has shared is an original. Removal never deletes it, even if this peer has written it: because
// it was a download first, or because the peer has restored it from a neighbour. A download that the user has only sent
// on is an original for as long as the delivery is in the list.

import type { FilePath } from '../../disk/file-layer.ts';
import type { PeerDatabase } from '../database/database.ts';
import { unmarkedOriginals } from '../database/migrations/unmarked-originals.ts';

/**
 * Returns the test of whether a file that this peer has created for a content is an original.
 * @param leaving the sha1s of shares that are removed with it
 */
export function originalsOf(
  database: PeerDatabase,
  sha1: string,
  leaving: readonly string[],
): (path: FilePath, identity: string) => boolean {
  const sharedAs = database.sharedAs(sha1);
  if (sharedAs) return () => sharedAs === 'originals';
  if (database.saved(sha1)?.isShared) {
    const isOriginal = unmarkedOriginals(database, sha1);
    return (_, identity) => isOriginal(identity);
  }
  const shared = database.sharedWithin(sha1, leaving);
  return (path) => shared.some((top) => top.every((name, depth) => name === path[depth]));
}
