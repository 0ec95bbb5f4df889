import type { TorrentInfo } from '../../../bittorrent/metainfo.ts';
import { Bitfield } from '../../../peer/base/bitfield.ts';
import { PeerError } from '../../base/peer-error.ts';

/**
 * Returns the files that the user does not want after a change of mind about some of them.
 * @param paths of files, or of folders with everything in them; empty for the whole content
 * @throws {PeerError} NOT_FOUND
 */
export function changedChoice(
  { files }: TorrentInfo,
  unwanted: Bitfield,
  paths: readonly string[],
  isWanted: boolean,
): Bitfield {
  const missing = new Set(paths);
  const isMeant = (path: readonly string[]): boolean => {
    let found = false;
    for (let depth = 0; depth <= path.length; depth++) {
      const name = path.slice(0, depth).join('/');
      if (!chosen.has(name)) continue;
      missing.delete(name);
      found = true;
    }
    return found;
  };
  const chosen = new Set(paths);
  const changed = Bitfield.fromWire(unwanted.bytes, unwanted.size);
  for (const index of files.stored()) {
    if (!isMeant(files.pathOf(index))) continue;
    if (isWanted) changed.remove(index);
    else changed.add(index);
  }
  for (const path of missing) throw notFound(path);
  return changed;
}

export function notFound(path: string): PeerError {
  return new PeerError('NOT_FOUND', `this content has no file or folder ${JSON.stringify(path)}`);
}
