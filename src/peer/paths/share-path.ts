import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import type { TorrentInfo } from '../../bittorrent/metainfo.ts';
import type { Version } from '../base/versions/version.ts';
import type { PeerContentOptions } from '../content/content-options.ts';
import type { DownloadManager } from '../content/download-manager.ts';
import type { PeerContent } from '../content/peer-content.ts';
import type { PlaceKeys } from '../content/signing/place-keys.ts';
import { SourceError } from '../disk/tree/source.ts';
import type { HashMemory } from '../store/create-torrent/hash-memory.ts';
import {
  changedMeanwhile,
  type MadeTorrent,
  type MakeTorrentOptions,
  makeTorrent,
} from '../store/create-torrent/make-torrent.ts';
import { readMetainfo } from '../store/local-metainfo.ts';
import type { Publisher } from './versions/publisher.ts';

export interface ShareOptions extends Omit<MakeTorrentOptions, 'sent'> {
  /** The name of this machine, to make it a sent content (`PeerContent.sent`). Needs `PeerOptions.places`. */
  readonly sentBy?: string | undefined;
  /** See `AddOptions.areCopies`. */
  readonly areCopies?: boolean;
}

export interface SharedPath extends Pick<MadeTorrent, 'leftOut'> {
  readonly content: PeerContent;
  /** A torrent file. */
  readonly metainfo: Uint8Array;
  /** Files and folders below the path that are not shared because of their names. */
  readonly skipped: readonly string[];
  /** The sha1s of the earlier versions that were removed. */
  readonly replaced: readonly string[];
  /** Undefined without `PeerOptions.places`. */
  readonly version: Version | undefined;
}

/** The parts of a `Peer` that sharing needs. */
interface SharingPeer {
  readonly manager: Pick<DownloadManager, 'contents' | 'saveManifest'>;
  readonly publisher: Publisher | undefined;
  readonly places: PlaceKeys | undefined;
  readonly hashes: HashMemory | undefined;
  /** Starts a content, or returns the existing one. */
  add(options: PeerContentOptions): Promise<PeerContent>;
  remove(sha1: string): Promise<void>;
}

/**
 * The steps of `Peer.share`: hashes a path, numbers its version, adds the content, publishes the version, and removes the earlier ones.
 * @throws as `makeTorrent`; {@link StoreError}; ABORTED also if the content is removed while its files are opened or checked
 */
export async function sharePath(path: string, options: ShareOptions, peer: SharingPeer): Promise<SharedPath> {
  const { manager, publisher } = peer;
  const { sentBy } = options;
  const sent = sentBy === undefined ? undefined : (info: Uint8Array) => peer.places!.sent(sentBy, info);
  const torrent = await makeTorrent(path, { ...options, sent, memory: peer.hashes });
  const { metainfo, manifest, folder, states, skipped, leftOut } = torrent;
  const { info } = readMetainfo(metainfo);
  const { infoHash } = info;
  const isNew = !manager.contents.get(formatInfoHash(infoHash));
  const { areCopies } = options;
  const audience = sent ? 'sent' : info.isPrivate ? 'private' : 'public';
  const place = { path: join(folder, info.name), audience } as const;
  const earlier = manager.contents.sharedFrom(place.path);
  const version = await publisher?.number(place, formatInfoHash(infoHash), torrent.manifestHash, earlier);
  const made = {
    ...(isNew && { version }),
    infoHash,
    folder,
    metainfo,
    manifest,
    hashedStates: states,
    follows: torrent.follows,
    areCopies,
    areTrackersTyped: true,
    sharedMs: Date.now(),
  };
  const content = await peer.add(made);
  if (!(await content.settled())) {
    throw new SourceError(
      'ABORTED',
      `sharing ${path} was cancelled, because its content was removed or the peer stopped`,
    );
  }
  if (isNew && content.state === 'downloading') {
    await peer.remove(content.sha1);
    throw changedMeanwhile(path);
  }
  // A download keeps the manifest of its publisher.
  if (!isNew && content.download?.isShared) await manager.saveManifest(content.sha1, manifest);
  if (version) publisher?.publish(place, version, content);
  // The same data may be shared twice, for example as a private torrent too.
  const replaced = manager.contents
    .sharedFrom(content.sharedPath ?? '')
    .filter((other) => other !== content && (hasKeyOf(other, version) || !hasSameFiles(other.download!.info, info)))
    .map(({ sha1 }) => sha1);
  for (const sha1 of replaced) await peer.remove(sha1);
  return { content, metainfo, skipped, leftOut, replaced, version };
}

/** Returns whether two torrents have the same bytes in the same files. A new name of a file need not change any piece. */
function hasSameFiles(one: TorrentInfo, other: TorrentInfo): boolean {
  return Buffer.compare(one.pieceHashes, other.pieceHashes) === 0 && isDeepStrictEqual(one.files, other.files);
}

function hasKeyOf(content: PeerContent, version: Version | undefined): boolean {
  return version !== undefined && content.version?.key === version.key;
}
