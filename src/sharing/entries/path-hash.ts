// A path may need an info hash that no other path with the same files has. `same-bytes.ts` finds that out from this
// peer's list. This file knows the rest: what the path has had so far, and what the user's other commands have delivered.

import { hash } from 'node:crypto';
import { basename, join } from 'node:path';
import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import { readMetainfo } from '../../peer/store/base/local-metainfo.ts';
import type { MadeTorrent } from '../../peer/store/create-torrent/make-torrent.ts';
import { isTagged, withOwnHash } from '../../peer/store/create-torrent/own-hash.ts';
import { mayExist } from '../base/may-exist.ts';
import type { HashedPath } from '../versions/publisher.ts';
import type { PlacedEntry } from './entry.ts';
import type { PathParts } from './path-parts.ts';
import { isSameFile } from './same-bytes.ts';

const TAG_BYTES = 16;

interface HashingPeer extends Pick<PathParts, 'keys'> {
  readonly entry: PlacedEntry;
}

/** A path keeps its sha1 until its files change, even if the other path has left. */
export async function needsOwnHash(
  plain: MadeTorrent,
  willOffer: boolean | undefined,
  peer: HashingPeer,
): Promise<boolean> {
  const { info } = readMetainfo(plain.metainfo);
  const listed = peer.entry.contents.flatMap(({ wanted: { metainfo } }) =>
    metainfo ? readMetainfo(metainfo).info : [],
  );
  if (listed.some((each) => isTagged(info, each))) return true;
  if (!willOffer || peer.entry.sha1s.includes(sha1Of(plain))) return false;
  return await isDeliveredElsewhere(plain, peer);
}

/** A machine would take equal private files from two paths for one item. A path that the user has moved is one item. */
async function isDeliveredElsewhere(plain: MadeTorrent, peer: HashingPeer): Promise<boolean> {
  const { keys } = peer;
  const { path, audience } = hashedPathOf(plain);
  if (!keys || audience !== 'sent') return false;
  const name = { name: basename(path), audience };
  const last = await keys.deliveredPaths.lastSha1s(name);
  const own = last.get(keys.publicKeyOf(path, audience));
  const sha1 = sha1Of(plain);
  if (own === sha1) return false;
  for (const key of last.keys().filter((each) => last.get(each) === sha1)) {
    const other = await keys.deliveredPaths.pathOf(name, key);
    if (other !== undefined && (await mayExist(other)) && !(await isSameFile(other, path))) return true;
  }
  return own !== undefined && last.size > 1 && own === sha1Of(tagged(plain, peer));
}

/** The tag follows from the key of the path, and so does not reveal the path. */
export function tagged(torrent: MadeTorrent, { keys }: HashingPeer): MadeTorrent {
  const { path, audience } = hashedPathOf(torrent);
  return withOwnHash(
    torrent,
    hash('sha256', keys?.publicKeyOf(path, audience) ?? path, 'buffer').subarray(0, TAG_BYTES),
  );
}

export function sha1Of({ metainfo }: MadeTorrent): string {
  return formatInfoHash(readMetainfo(metainfo).info.infoHash);
}

export function hashedPathOf({ metainfo, folder }: MadeTorrent): HashedPath {
  const { name, sent, isPrivate } = readMetainfo(metainfo).info;
  return { path: join(folder, name), audience: sent ? 'sent' : isPrivate ? 'private' : 'public' };
}
