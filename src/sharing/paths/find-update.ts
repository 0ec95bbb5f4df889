// `get --update` names an entry by its folder and its name. This decides which version that entry gets next.

import { resolve } from 'node:path';
import { formatInfoHash, parseInfoHash } from '../../bittorrent/info-hash.ts';
import type { PeerEndpoint } from '../../bittorrent/magnet.ts';
import { succession, type Version } from '../../peer/base/versions/version.ts';
import type { PeerContent } from '../../peer/content/peer-content.ts';
import type { WantedContent } from '../../peer/content/wanted-content.ts';
import { visibleName } from '../../peer/store/database/saved-name.ts';
import { PUBLISHER_VERDICT_MS } from '../../peer/swarm/versions/publisher-check.ts';
import { untilAborted } from '../../runtime/until-aborted.ts';
import { FILE_POLICIES } from '../base/file-policy.ts';
import type { PlacedEntry } from '../entries/entry.ts';
import type { PathParts } from '../entries/path-parts.ts';
import { UpdateError } from '../update/switch/update-error.ts';
import type { UpdateInOptions } from '../update/update-job.ts';
import type { Paths } from './paths.ts';

type Peer = Pick<PathParts, 'scope' | 'contents' | 'versions'> & { readonly paths: Paths };

export interface UpdateRequest {
  /** What the user typed; undefined for the bytes of a torrent file. */
  readonly text: string | undefined;
  /** Looks it up, as for any download. */
  readonly find: () => Promise<WantedContent>;
  readonly folder: string;
  readonly saveAs?: string | undefined;
  readonly peers: readonly PeerEndpoint[];
  /** The key that the user trusts, in place of that of the earlier download. */
  readonly publisher?: string | undefined;
  readonly isAtomic?: boolean | undefined;
  /** True if more versions will come, so that even a first download must be one that they can replace. */
  readonly isFollowed?: boolean | undefined;
  readonly signal: AbortSignal;
}

export interface FoundUpdate {
  readonly wanted: WantedContent;
  readonly folder: string;
  /**
   * Where the earlier download is, or the link of `--atomic`. `none`: there is none. `unknown`: only the torrent can
   * tell, which is not here yet.
   */
  readonly path: PlacedEntry | 'none' | 'unknown';
  /** The version of `wanted`, if the publisher of the earlier download has signed it. */
  readonly version?: Version | undefined;
  readonly warnings: readonly string[];
}

/**
 * Anybody can share something under a name, so a name leads only to a later version from the same publisher. A sha1, a
 * link or a torrent file names one content, whoever has published it.
 * @throws {UpdateError} OTHER_PUBLISHER; as `find`
 */
export async function findUpdate(peer: Peer, request: UpdateRequest): Promise<FoundUpdate> {
  const { text, saveAs, signal } = request;
  const folder = resolve(request.folder);
  const [result] = await Promise.allSettled([request.find()]);
  signal.throwIfAborted();
  const found = result.status === 'fulfilled' ? result.value : undefined;
  const isNamed = !found || found.saveAs !== undefined;
  const savedAs = saveAs ?? (found ? (found.saveAs ?? nameOf(peer, found, folder)) : text);
  const path = savedAs === undefined ? undefined : peer.paths.at({ folder, savedAs });
  const earlier = await path?.record();
  if (path && earlier) {
    // Another process of the user may share the folder. A `get` there has then found the files complete, and recorded
    // them.
    const { version } = await peer.contents.versionOf(earlier.sha1);
    const claimed = (found?.claimed ?? []).map(({ key }) => key);
    for (const key of [version?.key, found?.listedKey, ...claimed]) path.versions.requireForeign(key);
  }
  if (earlier || (found && request.isFollowed)) await path?.versions.requireUpdatable(request.isAtomic);
  if (path && earlier && isNamed && !earlier.isShared) {
    const later = await laterVersion(peer, request, path, earlier.sha1, found);
    if (later) return { folder, path, ...later };
  }
  if (result.status === 'rejected') throw result.reason;
  const isStaged = earlier || request.isAtomic;
  return { wanted: result.value, folder, path: path ? (isStaged ? path : 'none') : 'unknown', warnings: [] };
}

/**
 * With `publisher`, it waits until a peer has proven the key. A wrong one must not leave a paused update, which would
 * keep the place from being shared and followed.
 * @throws {UpdateError} OTHER_PUBLISHER; as `VersionedPath.update`
 */
export async function startUpdate(
  peer: Peer,
  { wanted, folder, path, version }: FoundUpdate,
  options: UpdateInOptions,
  signal: AbortSignal,
): Promise<PeerContent> {
  if (path === 'none')
    return await peer.contents.download(wanted, {
      ...options,
      folder,
      choices: { ...options.choices, onEdit: FILE_POLICIES.get.onEdit },
    });
  const content = await (path === 'unknown'
    ? peer.paths.updateIn(folder, wanted, options)
    : path.update(wanted, { ...options, version }));
  const { publisher } = options;
  if (publisher === undefined || content.isPausedByHand) return content;
  await publisherChecked(peer, content, signal);
  const savedAs = content.savedAs ?? content.saveAs;
  const isUnproven = content.versions.awaitedKey !== undefined && peer.paths.updateOf(content)?.state === 'updating';
  if (!isUnproven || savedAs === undefined) return content;
  const updated = peer.paths.at({ folder, savedAs });
  await updated.cancel();
  const message = `no peer shows that ${content.name ?? content.sha1} is from the publisher ${publisher}, so ${updated.path} stays as it is; check the key, and that the publisher is running`;
  throw new UpdateError('OTHER_PUBLISHER', message);
}

/** Resolves when the named key is proven, or the content is paused, or no peer has turned up in time. */
async function publisherChecked({ scope }: Peer, content: PeerContent, signal: AbortSignal): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  const check = () => (content.versions.awaitedKey === undefined || content.state === 'paused') && resolve();
  let timer = scope.after(PUBLISHER_VERDICT_MS, resolve);
  const forget = content.on(({ type }) => {
    if (type !== 'metainfo') return void check();
    timer.cancel();
    timer = scope.after(PUBLISHER_VERDICT_MS, resolve);
  });
  check();
  await untilAborted(promise, signal).finally(() => {
    forget();
    timer.cancel();
  });
}

/** Returns undefined if only the metadata can tell. The name in a magnet link proves nothing. */
function nameOf(peer: Peer, { infoHash, metainfo, name }: WantedContent, folder: string): string | undefined {
  if (metainfo && name !== undefined) return visibleName(name);
  const { name: ownName, savedAs, version } = peer.contents.get(formatInfoHash(infoHash)) ?? {};
  if (ownName === undefined || savedAs === undefined || !version) return savedAs;
  // A copy under another name must not pass for the update of an earlier version.
  const entry = peer.paths.at({ folder, savedAs: visibleName(ownName) });
  const isEarlier = (each: PeerContent) => each.version && succession(each.version, version) === 'newer';
  return entry.contents.some(isEarlier) ? entry.place.savedAs : savedAs;
}

/** Returns undefined if nothing was found under the name, and the publisher does not answer either. */
async function laterVersion(
  peer: Peer,
  { peers, publisher, signal }: UpdateRequest,
  { path, place }: PlacedEntry,
  sha1: string,
  found: WantedContent | undefined,
): Promise<Omit<FoundUpdate, 'folder' | 'path'> | undefined> {
  const foundSha1 = found && formatInfoHash(found.infoHash);
  const { version: known, versionDispute } = await peer.contents.versionOf(sha1);
  if (versionDispute && publisher === undefined) throw new UpdateError('OTHER_PUBLISHER', `${path}: ${versionDispute}`);
  const key = publisher ?? known?.key;
  const have = known?.key === key ? known : undefined;
  // A machine with the same version may just have answered sooner than the publisher.
  const isLater = (version: Version) => (have ? succession(have, version) === 'newer' : version.key === key);
  const claimed = found?.claimed?.find(isLater);
  if (found && claimed) return { wanted: found, version: claimed, warnings: [] };
  const newest = have && !have.isPrivate ? await peer.versions.newest(have, { peers, signal }) : undefined;
  if (newest) {
    const { version } = newest;
    if (found && foundSha1 === version.sha1) return { wanted: found, version, warnings: [] };
    const wanted = { infoHash: parseInfoHash(version.sha1), name: place.savedAs, trackers: [], peers: newest.peers };
    const other = `the list has another ${found?.name}, ${foundSha1}, which is not a later version from the publisher of ${path}`;
    return { wanted, version, warnings: found && version.sha1 === sha1 ? [other] : [] };
  }
  if (!found || foundSha1 === sha1) return found && { wanted: found, version: have, warnings: [] };
  throw new UpdateError(
    'OTHER_PUBLISHER',
    `nothing shows that the ${found.name} in the list is a later version from the publisher of ${path}, so the folder stays as it is. If you trust it, name it by its sha1: \`swarmkeeper get --update ${foundSha1}\``,
  );
}
