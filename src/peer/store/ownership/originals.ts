// A file that the user has shared is an original. Removal never deletes it, even if this peer has written it: because
// it was a download first, or because the peer has restored it from a neighbour.

import { birthMsOf } from '../../disk/file-identity.ts';
import type { FilePath } from '../../disk/file-layer.ts';
import type { PeerDatabase } from '../database.ts';

/** Returns the test of whether a file that this peer has created for a content is an original. */
export function originalsOf(database: PeerDatabase, sha1: string): (path: FilePath, identity: string) => boolean {
  const sharedAs = database.sharedAs(sha1);
  if (sharedAs) return () => sharedAs === 'originals';
  if (database.saved(sha1)?.isShared) {
    // Releases up to 0.5.0 did not mark uploads. But those are older than their content, unlike restored files.
    const addedMs = database.added(sha1) ?? 0;
    return (_, identity) => (birthMsOf(identity) ?? Number.POSITIVE_INFINITY) > addedMs;
  }
  const shared = database.sharedWithin(sha1);
  return (path) => shared.some((top) => top.every((name, depth) => name === path[depth]));
}
