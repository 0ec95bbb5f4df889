// Sharing a path hashes it, and makes the result its next version. That version takes the place of the earlier ones.

import { join, resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { contentBytes } from '../../bittorrent/content-layout.ts';
import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import { inSlices } from '../../runtime/steps.ts';
import { untilAborted } from '../../runtime/until-aborted.ts';
import { haveSameChunks } from '../base/manifest/compare-manifests.ts';
import { readManifest } from '../base/manifest/parse-manifest.ts';
import type { Version } from '../base/versions/version.ts';
import type { PeerContent } from '../content/peer-content.ts';
import type { FileCopies } from '../disk/file-layer.ts';
import { SourceError } from '../disk/tree/source.ts';
import {
  changedMeanwhile,
  type MadeTorrent,
  type MakeTorrentOptions,
  makeTorrent,
} from '../store/create-torrent/make-torrent.ts';
import { readMetainfo } from '../store/local-metainfo.ts';
import type { PathParts } from './path-parts.ts';
import { mustGiveWay } from './same-bytes.ts';

export interface SharePathOptions extends Omit<MakeTorrentOptions, 'scope' | 'sent' | 'isWatched'> {
  /** The name of this machine, to make it a sent content (`PeerContent.sent`). Needs `PeerOptions.pathKeys`. */
  readonly sentBy?: string | undefined;
  /** True if this repeats a share whose `exclude` is unknown. It then stays unknown. */
  readonly areChoicesUnknown?: boolean | undefined;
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
export interface SharingPeer
  extends Pick<PathParts, 'scope' | 'manager' | 'contents' | 'publisher' | 'keys' | 'hashes' | 'versions'> {
  /** Aborted when the paths close, which is before the contents do. */
  readonly closing: AbortSignal;
  remove(sha1: string): Promise<void>;
  isWatched(path: string): boolean;
  /** Runs the step that changes the contents of the path after its other tasks. */
  asTask(task: () => Promise<SharedPath>): Promise<SharedPath>;
  /** Tells the path of its new version, before the earlier ones are removed. */
  adopt(content: PeerContent): void;
}

/** `Source.copies` of the contents that were opened with some. */
const copiesOf = new WeakMap<PeerContent, FileCopies>();

/**
 * The steps of `Paths.share`: hashes a path, and makes the result its next version.
 * @throws as `makeTorrent` and `mustGiveWay`; {@link StoreError}; ABORTED also if the content is removed while its files
 * are opened or checked
 */
export async function sharePath(path: string, options: SharePathOptions, peer: SharingPeer): Promise<SharedPath> {
  const { sentBy, signal } = options;
  const sent = sentBy === undefined ? undefined : (info: Uint8Array) => peer.keys!.sent(sentBy, info);
  // Only a watcher brings a scan of its own.
  const isWatched = options.source !== undefined;
  const begunMs = peer.scope.clock.unixMs();
  const torrent = await makeTorrent(path, { ...options, scope: peer.scope, sent, isWatched, memory: peer.hashes });
  const { info } = readMetainfo(torrent.metainfo);
  const sha1 = formatInfoHash(info.infoHash);
  const first = peer.contents.get(sha1);
  if (first) await settleListed(first, path, options, peer);
  const here = {
    path: join(torrent.folder, info.name),
    isForWatcher: isWatched,
    isWatched: peer.isWatched,
    storage: peer.manager.storage,
  };
  const replace = () => replaceVersion(path, torrent, options, peer);
  const share = async () => {
    const listed = peer.contents.get(sha1);
    if (listed?.isOpening) await unlessCancelled(listed.settled(), path, signal);
    if (!listed || !(await mustGiveWay(listed, here)) || isSharedSince(listed, begunMs)) return await replace();
    // Its links and its open delivery continue from this path.
    return await peer.contents.replacing(sha1, async () => {
      try {
        if (peer.contents.get(sha1) === listed) await giveWay(listed, peer);
        return await replace();
      } catch (error) {
        // The user may be removing it.
        await peer.contents.removed(sha1);
        await peer.contents.listAgain(sha1, listed.isPausedByHand ? 'paused' : 'run');
        const again = peer.contents.get(sha1);
        if (again) peer.publisher?.restore(again);
        throw error;
      }
    });
  };
  return await peer.asTask(share).catch((error) => {
    throw signal?.aborted && error === signal.reason ? cancelled(path) : error;
  });
}

/** The rows of an open share stay until the new one overwrites them, so a kill in between does not lose the share. */
async function giveWay(listed: PeerContent, peer: SharingPeer): Promise<void> {
  if (listed.sharedPath === undefined) return await peer.remove(listed.sha1);
  if (listed.version) peer.versions.withdraw(listed.version);
  await peer.contents.retire(listed, true);
}

/** One command may name several paths with the same files. The first one serves them, and its caller still needs it. */
function isSharedSince({ sharedAt = -1, scope }: PeerContent, sinceMs: number): boolean {
  return sharedAt > sinceMs && sharedAt <= scope.clock.unixMs();
}

/**
 * Deals with a content that has the new sha1 already: removes it if it cannot supply the files, and lets an update to it
 * open. Both may need tasks of the path, so this is not part of one.
 */
async function settleListed(listed: PeerContent, path: string, options: SharePathOptions, peer: SharingPeer) {
  const { signal, source } = options;
  // The user may have moved a download here.
  if (listed.download?.isShared === false) await unlessCancelled(listed.verify(), path, signal);
  // The store learns only on opening a content where its bytes are.
  const isWatchedHere = source !== undefined && listed.sharedPath === resolve(path);
  const hasOtherCopies = isWatchedHere && !isDeepStrictEqual(copiesOf.get(listed), source.copies);
  if (listed.download?.userModified.length || hasOtherCopies) await peer.remove(listed.sha1);
  else if (listed.isStaged) await unlessCancelled(listed.settled(), path, signal);
}

/** Numbers the version, adds its content, publishes it, and removes the earlier ones. */
async function replaceVersion(
  path: string,
  torrent: MadeTorrent,
  options: SharePathOptions,
  peer: SharingPeer,
): Promise<SharedPath> {
  const { scope, manager, contents, publisher } = peer;
  const { metainfo, manifest, folder, skipped, leftOut } = torrent;
  const { info } = readMetainfo(metainfo);
  const sha1 = formatInfoHash(info.infoHash);
  const audience = info.sent ? 'sent' : info.isPrivate ? 'private' : 'public';
  const hashed = { path: join(folder, info.name), audience } as const;
  const earlier = manager.contents.sharedFrom(hashed.path);
  const version = await publisher?.number(hashed, sha1, torrent.manifestHash, earlier);
  const copies = options.source?.copies;
  const isNew = !contents.get(sha1);
  const replaces = earlier.find((each) => hasKeyOf(each, version))?.sha1;
  const made = {
    ...(isNew && { version, replaces }),
    infoHash: info.infoHash,
    folder,
    metainfo,
    manifest,
    hashedStates: torrent.states,
    follows: torrent.follows,
    copies,
    areCopies: options.areCopies,
    areTrackersTyped: true,
    sharedMs: scope.clock.unixMs(),
  };
  const content = await unlessCancelled(contents.add(made), path, peer.closing);
  if (isNew && copies) copiesOf.set(content, copies);
  // A content that was there before may be in a long re-check. A new one must not stay behind unpublished.
  const signal = isNew || !options.signal ? peer.closing : AbortSignal.any([peer.closing, options.signal]);
  const isOpen = await unlessCancelled(content.settled(), path, signal);
  if (!isOpen) throw cancelled(path, ', because its content was removed or the peer stopped');
  if (isNew && content.state === 'downloading') {
    await peer.remove(sha1);
    throw changedMeanwhile(path);
  }
  // A download keeps the manifest of its publisher, and another path keeps its own.
  if (!isNew && content.sharedPath === hashed.path) await manager.storage.saveManifest(sha1, manifest);
  if (content.download?.isShared === false) await manager.storage.keepAsOriginals(sha1);
  if (options.source) await peer.keys?.lineages.noteWatched(hashed.path);
  if (version) publisher?.publish(hashed, version, content);
  peer.adopt(content);
  const replaced: string[] = [];
  for (const other of manager.contents.sharedFrom(hashed.path).filter((each) => each !== content)) {
    // The same data may be shared twice, for example as a private torrent too.
    if (hasKeyOf(other, version) || !(await hasSameFiles(other, torrent, peer))) replaced.push(other.sha1);
  }
  for (const each of replaced) await peer.remove(each);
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
