import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { contentBytes } from '../../bittorrent/content-layout.ts';
import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import type { Scope } from '../../runtime/scope.ts';
import { inSlices } from '../../runtime/steps.ts';
import { untilAborted } from '../../runtime/until-aborted.ts';
import { haveSameChunks } from '../base/manifest/compare-manifests.ts';
import { readManifest } from '../base/manifest/parse-manifest.ts';
import type { Version } from '../base/versions/version.ts';
import type { PeerContentOptions } from '../content/content-options.ts';
import type { DownloadManager } from '../content/download-manager.ts';
import type { PeerContent } from '../content/peer-content.ts';
import type { PathKeys } from '../content/signing/path-keys.ts';
import type { FileCopies } from '../disk/file-layer.ts';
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

export interface ShareOptions extends Omit<MakeTorrentOptions, 'scope' | 'sent' | 'isWatched'> {
  /** The name of this machine, to make it a sent content (`PeerContent.sent`). Needs `PeerOptions.pathKeys`. */
  readonly sentBy?: string | undefined;
  /** See `AddOptions.areCopies`. */
  readonly areCopies?: boolean;
}

export interface SharedPath extends Pick<MadeTorrent, 'metainfo' | 'skipped' | 'leftOut'> {
  readonly content: PeerContent;
  /** The sha1s of the earlier versions that were removed. */
  readonly replaced: readonly string[];
  /** Undefined without `PeerOptions.pathKeys`. */
  readonly version: Version | undefined;
}

/** The parts of a `Peer` that sharing needs. */
interface SharingPeer {
  readonly scope: Scope;
  readonly manager: Pick<DownloadManager, 'contents' | 'storage'>;
  readonly publisher: Publisher | undefined;
  readonly pathKeys: PathKeys | undefined;
  readonly hashes: HashMemory | undefined;
  /** Starts a content, or returns the existing one. */
  add(options: PeerContentOptions): Promise<PeerContent>;
  remove(sha1: string): Promise<void>;
}

/** `Source.copies` of the contents that were opened with some. */
const copiesOf = new WeakMap<PeerContent, FileCopies>();

/**
 * The steps of `Paths.share`: hashes a path, numbers its version, adds the content, publishes the version, and removes
 * the earlier ones.
 * @throws as `makeTorrent`; {@link StoreError}; ABORTED also if the content is removed while its files are opened or
 * checked
 */
export async function sharePath(path: string, options: ShareOptions, peer: SharingPeer): Promise<SharedPath> {
  const { scope, manager, publisher } = peer;
  const { sentBy } = options;
  const sent = sentBy === undefined ? undefined : (info: Uint8Array) => peer.pathKeys!.sent(sentBy, info);
  // Only a watcher brings a scan of its own.
  const isWatched = options.source !== undefined;
  const torrent = await makeTorrent(path, { ...options, scope, sent, isWatched, memory: peer.hashes });
  const { metainfo, manifest, folder, states, skipped, leftOut } = torrent;
  const { info } = readMetainfo(metainfo);
  const { infoHash } = info;
  // The user may have moved a download here. It could not supply the files.
  const listed = manager.contents.get(formatInfoHash(infoHash));
  if (listed?.download?.isShared === false) await unlessCancelled(listed.verify(), path, options.signal);
  if (listed?.download?.userModified.length) await peer.remove(listed.sha1);
  const { areCopies } = options;
  const audience = sent ? 'sent' : info.isPrivate ? 'private' : 'public';
  const hashed = { path: join(folder, info.name), audience } as const;
  const earlier = manager.contents.sharedFrom(hashed.path);
  const version = await publisher?.number(hashed, formatInfoHash(infoHash), torrent.manifestHash, earlier);
  const copies = options.source?.copies;
  const same = earlier.find(({ sha1 }) => sha1 === formatInfoHash(infoHash));
  // The store learns only on opening a content where its bytes are.
  if (same && isWatched && !isDeepStrictEqual(copiesOf.get(same), copies)) await peer.remove(same.sha1);
  const isNew = !manager.contents.get(formatInfoHash(infoHash));
  const made = {
    ...(isNew && { version }),
    infoHash,
    folder,
    metainfo,
    manifest,
    hashedStates: states,
    follows: torrent.follows,
    copies,
    areCopies,
    areTrackersTyped: true,
    sharedMs: scope.clock.unixMs(),
  };
  const content = await peer.add(made);
  if (isNew && copies) copiesOf.set(content, copies);
  // A content that was there before may be in a long re-check. A new one must not stay behind unpublished.
  const isOpen = await unlessCancelled(content.settled(), path, isNew ? undefined : options.signal);
  if (!isOpen) throw cancelled(path, ', because its content was removed or the peer stopped');
  if (isNew && content.state === 'downloading') {
    await peer.remove(content.sha1);
    throw changedMeanwhile(path);
  }
  // A download keeps the manifest of its publisher.
  if (!isNew && content.download?.isShared) await manager.storage.saveManifest(content.sha1, manifest);
  if (version) publisher?.publish(hashed, version, content);
  const replaced: string[] = [];
  for (const other of manager.contents.sharedFrom(content.sharedPath ?? '').filter((each) => each !== content)) {
    // The same data may be shared twice, for example as a private torrent too.
    if (hasKeyOf(other, version) || !(await hasSameFiles(other, torrent, peer))) replaced.push(other.sha1);
  }
  for (const sha1 of replaced) await peer.remove(sha1);
  return { content, metainfo, skipped, leftOut, replaced, version };
}

/**
 * Returns whether a content has the same bytes in the same files as a torrent. A new name of a file need not change any
 * piece.
 */
async function hasSameFiles(
  content: PeerContent,
  { metainfo, manifest }: MadeTorrent,
  { scope, manager }: SharingPeer,
) {
  const theirs = content.download?.info;
  const { info } = readMetainfo(metainfo);
  if (!theirs || contentBytes(theirs) !== contentBytes(info)) return false;
  if (isDeepStrictEqual(theirs.files, info.files) && theirs.pieceLength === info.pieceLength) {
    return Buffer.compare(theirs.pieceHashes, info.pieceHashes) === 0;
  }
  // A version of a watched folder may have the same files in other pieces.
  const stored = await manager.storage.manifestBytes(content.sha1);
  if (!stored) return false;
  const theirManifest = await inSlices(readManifest(stored, theirs), scope.clock);
  const ourManifest = await inSlices(readManifest(manifest, info), scope.clock);
  return haveSameChunks(theirManifest, ourManifest);
}

function hasKeyOf(content: PeerContent, version: Version | undefined): boolean {
  return version !== undefined && content.version?.key === version.key;
}

async function unlessCancelled<Result>(
  work: Promise<Result>,
  path: string,
  signal: AbortSignal | undefined,
): Promise<Result> {
  return await untilAborted(work, signal).catch((error) => {
    throw signal?.aborted ? cancelled(path) : error;
  });
}

function cancelled(path: string, why = ''): SourceError {
  return new SourceError('ABORTED', `sharing ${path} was cancelled${why}`);
}
