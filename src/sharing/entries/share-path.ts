// Sharing a path hashes it, and makes the result its next version. That version takes the place of the earlier ones.

import { resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { Sent } from '../../bittorrent/metainfo.ts';
import type { Version } from '../../peer/base/versions/version.ts';
import type { AskedVisibility } from '../../peer/content/content-options.ts';
import type { PeerContent } from '../../peer/content/peer-content.ts';
import type { FileCopies } from '../../peer/disk/file-layer.ts';
import { pathOfPlace } from '../../peer/disk/place.ts';
import { SourceError } from '../../peer/disk/tree/source.ts';
import { readMetainfo } from '../../peer/store/base/local-metainfo.ts';
import {
  changedMeanwhile,
  type MadeTorrent,
  type MakeTorrentOptions,
  makeTorrent,
} from '../../peer/store/create-torrent/make-torrent.ts';
import { CodedError } from '../../runtime/coded-error.ts';
import { untilAborted } from '../../runtime/until-aborted.ts';
import { hasKeyOf, type NewShare, openEarlier, type ReplacingPeer, removeEarlier } from './earlier-shares.ts';
import { hashedPathOf, needsOwnHash, sha1Of, tagged } from './path-hash.ts';
import type { PathParts } from './path-parts.ts';
import { isMovedAway, isSameFile, type Verdict, verdictOn } from './same-bytes.ts';

export interface SharePathOptions
  extends Omit<MakeTorrentOptions, 'scope' | 'sent' | 'isSent' | 'isWatched'>,
    Pick<AskedVisibility, 'networks'> {
  /** The name of this machine, to make it a sent content (`PeerContent.sent`). Needs `PeerOptions.pathKeys`. */
  readonly sentBy?: string | undefined;
  /** The name under which the path was sent before. It stays if the files are the same, and so does their sha1. */
  readonly formerlySentBy?: Sent | undefined;
  /** Only with `sentBy`. See `HandOut`. */
  readonly series?: string | undefined;
  /** See `ShareOptions` of the library. */
  readonly willOffer?: boolean | undefined;
  /** See `AddOptions.areCopies`. */
  readonly areCopies?: boolean;
}

export interface SharedPath extends Pick<MadeTorrent, 'metainfo' | 'skipped' | 'leftOut' | 'named'> {
  readonly content: PeerContent;
  /** The sha1s of the earlier versions that were removed. */
  readonly replaced: readonly string[];
  /** Undefined without `PeerOptions.pathKeys`. */
  readonly version: Version | undefined;
}

/** The parts of a `Peer` that sharing needs. */
export interface SharingPeer
  extends ReplacingPeer,
    Pick<PathParts, 'publisher' | 'keys' | 'hashes' | 'versions' | 'privateFiles'> {
  /** Aborted when the paths close, which is before the contents do. */
  readonly closing: AbortSignal;
  /** Runs the step that changes the contents of the path after its other tasks. */
  asTask(task: () => Promise<SharedPath>): Promise<SharedPath>;
  /** Tells the path of its new version, before the earlier ones are removed. */
  adopt(content: PeerContent): void;
}

interface Added extends NewShare {
  readonly how: 'new' | 'known' | 'twin';
}

/** `Source.copies` of the contents that were opened with some. */
const copiesOf = new WeakMap<PeerContent, FileCopies>();

/**
 * The steps of `Paths.share`: hashes a path, and makes the result its next version.
 * @throws as `makeTorrent` and `verdictOn`; {@link StoreError}; ABORTED also if the content is removed while its files
 * are opened or checked
 */
export async function sharePath(path: string, options: SharePathOptions, peer: SharingPeer): Promise<SharedPath> {
  const { sentBy, signal } = options;
  const sent = sentBy === undefined ? undefined : (info: Uint8Array) => sentOf(info, options, peer);
  // Only a watcher brings a scan of its own.
  const isWatched = options.source !== undefined;
  // The user has named each file of an upload.
  const scanning = { isSent: sent !== undefined, namesAll: options.areCopies };
  const begunMs = peer.scope.clock.unixMs();
  const plain = await makeTorrent(path, {
    ...options,
    ...scanning,
    scope: peer.scope,
    sent,
    isWatched,
    memory: peer.hashes,
  });
  if (!isWatched) await peer.privateFiles.noteExcluded(resolve(path), plain.leftOut, { ...options, ...scanning });
  const preferred = (await needsOwnHash(plain, options.willOffer, peer)) ? tagged(plain, peer) : plain;
  const first = peer.contents.get(sha1Of(preferred));
  if (first) await settleListed(first, path, options, peer);
  const here = {
    path: hashedPathOf(plain).path,
    isForWatcher: isWatched,
    willOffer: options.willOffer,
    begunMs,
    hasAudience: peer.twins.hasAudience,
    isDelivered: peer.twins.isDelivered,
    storage: peer.manager.storage,
  };
  const tryToAdd = (torrent: MadeTorrent) =>
    peer.twins.locked(sha1Of(torrent), async () => {
      await peer.privateFiles.release(sha1Of(torrent));
      const listed = peer.contents.get(sha1Of(torrent));
      await listed?.checkHold();
      if (listed?.isOpening && !listed.isStaged) await unlessCancelled(listed.settled(), path, signal);
      const verdict = listed ? await verdictOn(listed, here) : 'join';
      return verdict === 'own hash' ? undefined : await addVersion(path, torrent, { listed, verdict }, options, peer);
    });
  const share = async () => {
    const added = (await tryToAdd(preferred)) ?? (await tryToAdd(tagged(plain, peer)));
    if (!added)
      throw new CodedError(
        'CANNOT_SHARE',
        `${path} cannot be published, because the peer has downloaded this same share to another folder; remove that download first`,
      );
    return await publishVersion(path, added, options, peer);
  };
  return await peer.asTask(share).catch((error) => {
    throw signal?.aborted && error === signal.reason ? cancelled(path) : error;
  });
}

function sentOf(info: Uint8Array, options: SharePathOptions, { keys }: SharingPeer): Sent {
  const { sentBy, formerlySentBy: former, series } = options;
  const hasSameFiles = former && Buffer.compare(keys!.sent(former.from, info, series).secret, former.secret) === 0;
  return keys!.sent(hasSameFiles ? former.from : sentBy!, info, series);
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
  const isEditedHere = listed.download?.userModified.length && (await isSameFile(pathOfPlace(listed.place!), path));
  if (isEditedHere || hasOtherCopies || (await isMovedAway(listed))) await peer.remove(listed.sha1);
  else if (listed.isStaged) await unlessCancelled(listed.settled(), path, signal);
}

/** Numbers the version, and adds its content. */
async function addVersion(
  path: string,
  torrent: MadeTorrent,
  { listed, verdict }: { readonly listed: PeerContent | undefined; readonly verdict: Verdict },
  options: SharePathOptions,
  peer: SharingPeer,
): Promise<Added> {
  const { scope, manager, contents, publisher, twins } = peer;
  const { metainfo, manifest, folder, follows } = torrent;
  const sha1 = sha1Of(torrent);
  const hashed = { ...hashedPathOf(torrent), series: options.series };
  await openEarlier(peer);
  const earlier = manager.contents.sharedFrom(hashed.path);
  const version = await publisher?.number(hashed, sha1, torrent.manifestHash, earlier);
  const share = { metainfo, manifest, follows, areCopies: options.areCopies, sharedMs: scope.clock.unixMs() };
  if (verdict === 'wait') {
    await twins.add(hashed.path, sha1, { ...share, version });
    return { torrent, content: listed!, version, how: 'twin' };
  }
  const add = async (): Promise<Added> => {
    const copies = options.source?.copies;
    const isNew = !contents.get(sha1);
    const replaces = earlier.find((each) => each !== listed && hasKeyOf(each, version))?.sha1;
    const { infoHash } = readMetainfo(metainfo).info;
    const { states: hashedStates, unreadPieces } = torrent;
    const { networks } = options;
    const made = { ...share, networks, infoHash, folder, hashedStates, unreadPieces, copies, areTrackersTyped: true };
    const content = await unlessCancelled(
      contents.add(isNew ? { ...made, version, replaces } : made),
      path,
      peer.closing,
    );
    if (isNew && copies) copiesOf.set(content, copies);
    if (options.willOffer) twins.reserve(content);
    await twins.drop(peer.entry, sha1);
    return { torrent, content, version, how: isNew ? 'new' : 'known' };
  };
  if (!listed || verdict === 'join') return await add();
  if (verdict === 'serve') await twins.addOpen(listed);
  return await inPlaceOf(listed, add, peer);
}

/** Its links continue. The rows of an open share stay until the new one overwrites them, so a kill loses nothing. */
function inPlaceOf(
  listed: PeerContent,
  add: () => Promise<Added>,
  { contents, versions, publisher }: SharingPeer,
): Promise<Added> {
  const { sha1, version, sharedPath } = listed;
  return contents.handingOver(sha1, async () => {
    try {
      if (version) versions.withdraw(version);
      if (contents.get(sha1) === listed) await (sharedPath ? contents.retire(listed, true) : contents.remove(sha1));
      return await add();
    } catch (error) {
      // The user may be removing it.
      await contents.removed(sha1);
      await contents.listAgain(sha1, listed.isPausedByHand ? 'paused' : 'run');
      const again = contents.get(sha1);
      if (again) publisher?.restore(again);
      throw error;
    }
  });
}

/** Publishes the version once its files are checked, and removes the earlier ones. */
async function publishVersion(
  path: string,
  added: Added,
  options: SharePathOptions,
  peer: SharingPeer,
): Promise<SharedPath> {
  const { manager, publisher } = peer;
  const { torrent, content, version, how } = added;
  const { metainfo, manifest, skipped, leftOut, named } = torrent;
  const { sha1 } = content;
  const hashed = { ...hashedPathOf(torrent), series: options.series };
  const isNew = how === 'new';
  // A content that was there before may be in a long re-check. A new one must not stay behind unpublished.
  const signal = isNew || !options.signal ? peer.closing : AbortSignal.any([peer.closing, options.signal]);
  const isOpen = await unlessCancelled(content.settled(), path, signal);
  if (!isOpen) throw cancelled(path, ', because its content was removed or the peer stopped');
  if (isNew && content.state === 'downloading') {
    await peer.remove(sha1);
    throw changedMeanwhile(path);
  }
  // A download keeps the manifest of its publisher, and another path keeps its own.
  if (!isNew && content.sharedPath === hashed.path) await manager.storage.of(sha1).saveManifest(manifest);
  if (how === 'known' && content.download?.isShared === false) await manager.storage.keepAsOriginals(sha1);
  if (version && how !== 'twin') publisher?.publish(hashed, version, content);
  peer.adopt(content);
  const replaced = await removeEarlier(added, peer);
  return { content, metainfo, skipped, leftOut, named, replaced, version };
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
