import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { contentBytes } from '../../bittorrent/content-layout.ts';
import type { TorrentInfo } from '../../bittorrent/metainfo.ts';
import { haveSameChunks } from '../../peer/base/manifest/compare-manifests.ts';
import { readManifest } from '../../peer/base/manifest/parse-manifest.ts';
import type { Version } from '../../peer/base/versions/version.ts';
import type { PeerContent } from '../../peer/content/peer-content.ts';
import { readMetainfo } from '../../peer/store/base/local-metainfo.ts';
import type { MadeTorrent } from '../../peer/store/create-torrent/make-torrent.ts';
import { inSlices } from '../../runtime/steps.ts';
import type { PlacedEntry } from './entry.ts';
import type { PathParts } from './path-parts.ts';
import { type Twins, torrentOf } from './twins.ts';

export interface NewShare {
  readonly torrent: MadeTorrent;
  /** It is at another path if this one is its twin. */
  readonly content: PeerContent;
  readonly version: Version | undefined;
}

export interface ReplacingPeer extends Pick<PathParts, 'scope' | 'manager' | 'contents'> {
  readonly entry: PlacedEntry;
  readonly twins: Twins;
  remove(sha1: string): Promise<void>;
}

/** Opens the contents of a path that have waited for its disk. Call it once the path has been read. */
export async function openEarlier({ entry }: Pick<ReplacingPeer, 'entry'>): Promise<void> {
  for (const content of entry.contents.filter(({ lacksDisk }) => lacksDisk)) {
    content.retry();
    await content.settled().catch(() => {});
  }
}

/** The same files may stay shared for another audience, for example as a private torrent. */
export async function removeEarlier({ torrent, content, version }: NewShare, peer: ReplacingPeer): Promise<string[]> {
  const { manager, entry, twins } = peer;
  // These come first, because one of them may be about to take over.
  for (const [sha1, twin] of Object.entries(entry.saved?.twins ?? {}).filter(([each]) => each !== content.sha1)) {
    const { metainfo, manifest } = torrentOf(twin);
    const { info } = readMetainfo(metainfo);
    if (hasKeyOf(twin, version) || !(await hasSameFiles(info, async () => manifest, torrent, peer)))
      await twins.remove(sha1, entry);
  }
  // The path no longer leads to their disk.
  const isShare = async (other: PeerContent) => other.lacksDisk && (await manager.storage.isShare(other.sha1));
  const replaced: PeerContent[] = [];
  for (const other of entry.contents)
    if (other !== content && !other.download && (await isShare(other))) replaced.push(other);
  for (const other of manager.contents
    .sharedFrom(join(torrent.folder, content.name!))
    .filter((each) => each !== content)) {
    const manifest = () => manager.storage.of(other.sha1).manifestBytes();
    // Each class has another key.
    const isSameAudience = hasKeyOf(other, version) || Boolean(other.sent && content.sent);
    if (isSameAudience || !(await hasSameFiles(other.download!.info, manifest, torrent, peer))) replaced.push(other);
  }
  for (const other of replaced) {
    if (peer.contents.get(other.sha1) === other) await peer.remove(other.sha1);
    else await twins.remove(other.sha1, entry);
  }
  return replaced.map(({ sha1 }) => sha1);
}

/**
 * Returns whether a content has the same bytes in the same files as a torrent. A new name of a file need not change any
 * piece.
 */
async function hasSameFiles(
  theirs: TorrentInfo,
  theirBytes: () => Promise<Uint8Array | undefined>,
  { metainfo, manifest }: MadeTorrent,
  { scope }: ReplacingPeer,
) {
  const { info } = readMetainfo(metainfo);
  if (contentBytes(theirs) !== contentBytes(info)) return false;
  if (isDeepStrictEqual(theirs.files, info.files) && theirs.pieceLength === info.pieceLength) {
    return Buffer.compare(theirs.pieceHashes, info.pieceHashes) === 0;
  }
  // A version of a watched folder may have the same files in other pieces.
  const stored = await theirBytes();
  if (!stored) return false;
  const theirManifest = await inSlices(readManifest(stored, theirs), scope.clock);
  const ourManifest = await inSlices(readManifest(manifest, info), scope.clock);
  return haveSameChunks(theirManifest, ourManifest);
}

export function hasKeyOf(content: Pick<PeerContent, 'version'>, version: Version | undefined): boolean {
  return version !== undefined && content.version?.key === version.key;
}
