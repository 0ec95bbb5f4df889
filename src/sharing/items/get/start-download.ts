// What `get` starts: a plain download, an update, the previous version, or a follower.

import { hash } from 'node:crypto';
import { join, resolve } from 'node:path';
import { formatInfoHash, parseInfoHash } from '../../../bittorrent/info-hash.ts';
import { formatEndpoint, isSelected } from '../../../bittorrent/magnet.ts';
import type { ProxyVariables } from '../../../net/http/proxy.ts';
import { unwantedFiles } from '../../../peer/base/file-choice.ts';
import { fileFilter } from '../../../peer/base/file-filter.ts';
import { withAdvice, withGuesses } from '../../../peer/content/missing-name.ts';
import type { PeerContent } from '../../../peer/content/peer-content.ts';
import type { SourceChanges } from '../../../peer/content/torrent-sources.ts';
import { checkedName, findWanted, type WantedContent, wantedTorrent } from '../../../peer/content/wanted-content.ts';
import { type Directory, nobodyHas } from '../../../peer/discovery/directory.ts';
import type { NetworkIds } from '../../../peer/discovery/network/audience.ts';
import { visibleName } from '../../../peer/store/database/saved-name.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { untilAborted } from '../../../runtime/until-aborted.ts';
import { realFolder } from '../../base/data-folder/peer-folder.ts';
import { FILE_POLICIES } from '../../base/file-policy.ts';
import type { GetOptions } from '../../base/peer-control.ts';
import { noLimits, PeerError, unknownContent } from '../../base/peer-error.ts';
import { findUpdate, startUpdate } from '../../paths/find-update.ts';
import type { Peer } from '../peer.ts';
import {
  noMatch,
  nothingSelected,
  requireInFolder,
  type StartedDownload,
  unprovenPublisher,
} from '../status/completion.ts';
import { changeWarning, ignoredFieldWarnings } from './source-warnings.ts';
import { pauseIfSuperseded, whenSuperseded } from './superseded.ts';
import type { Asked } from './user-memory.ts';
import { explainMissingDht } from './without-dht.ts';

export interface LocalGetOptions extends GetOptions {
  /** The name to show until the metadata is known. */
  readonly name?: string | undefined;
  /** Fetches only the metadata, then waits for `resume`. */
  readonly preview?: boolean | undefined;
  /**
   * `completed` rejects with NO_TRACKER if no cluster answers, and nothing else names a peer or a tracker. It rejects
   * as `whenSuperseded` if a name leads elsewhere before the download is complete.
   */
  readonly givesUp?: boolean | undefined;
  /** Rejects, and changes nothing, if the peer has the content but not as it is asked for. See `requireAsAsked`. */
  readonly isStrict?: boolean | undefined;
  /** See `pauseIfSuperseded`. It applies to a plain download by name. */
  readonly isUnattended?: boolean | undefined;
  /** With `givesUp`: is told if a link or torrent probably needs the DHT. */
  readonly onWarning?: (message: string) => void;
  /** Is told which machine of this network has a content that was asked for by its name. */
  readonly onFound?: (message: string) => void;
  /** Is told if nobody seems to have a name, while the search continues. */
  readonly onWaiting?: (message: string) => void;
  /** True if the caller keeps asking, and already knows why the name is not found. */
  readonly isRepeated?: boolean | undefined;
  /** For a URL: true if somebody other than the peer's user asks. Files on the peer's own machine are refused then. */
  readonly isConfined?: boolean | undefined;
  /** For a URL: the proxy variables of the program that asks, in place of the peer's own. */
  readonly proxies?: ProxyVariables | undefined;
  /** For a URL: how long a silent or failing server is waited for. */
  readonly timeoutMs?: number | undefined;
}

/** The content of a torrent file that is not on the disk. */
export interface TorrentBytes {
  readonly bytes: Uint8Array;
  /** Its name in error messages. */
  readonly called: string;
}

interface Request extends LocalGetOptions {
  readonly what: string | TorrentBytes;
  /** Defined if `what` is a URL. */
  readonly fetchTorrent?: (() => Promise<TorrentBytes>) | undefined;
  /** Those of the machine at the time of the request. */
  readonly networks: NetworkIds;
  /** The default download folder. */
  readonly downloads: string;
  /** Owns what keeps running after the request. */
  readonly scope: Scope;
  readonly signal: AbortSignal;
  /** See `UserMemory.take`. */
  readonly take: (asked: Asked) => Promise<void>;
}

interface Started extends Pick<StartedDownload, 'id' | 'sha1' | 'hope' | 'publisher'> {
  readonly warnings: string[];
  /** True if the peer had the content already. */
  readonly isKnown?: boolean | undefined;
}

/**
 * @throws {PeerError} BAD_REQUEST, SHARED, ELSEWHERE, OTHER_PUBLISHER; as `findWanted`, `findUpdate` and
 * `VersionedPath`
 */
export async function startDownload(peer: Peer, request: Omit<Request, 'networks'>): Promise<Started> {
  const { entries } = peer.paths;
  const here = peer.discovery.networks.here();
  const started = await startAsAsked(peer, { ...request, networks: here.ids });
  // A repetition is not the user's.
  if (!request.isRepeated) await entries.audiences.allow(entries.get(started.id), here);
  return started;
}

async function startAsAsked(peer: Peer, request: Request): Promise<Started> {
  const { what, atomic, files, follow, previous } = request;
  if (atomic && files)
    throw new PeerError('BAD_REQUEST', 'an atomic download has whole versions, so its files cannot be chosen');
  if (previous && follow) throw new PeerError('BAD_REQUEST', 'the previous version cannot be followed');
  if (request.seedingLimits && (follow || previous)) throw noLimits('a followed download or a previous version');
  request.signal.throwIfAborted();
  const text = typeof what === 'string' ? what : '';
  const folder = folderOf(request);
  if (!previous) {
    // An update finds its publisher even if nobody shares the name.
    if (request.update || atomic || follow) await request.take({ folder, savedAs: request.saveAs ?? text });
    return await (follow ? startFollowing(peer, request) : startOnce(peer, request));
  }
  const place = { folder, savedAs: checkedName(text.replace(/\/+$/, '')) };
  await request.take(place);
  const { sha1 } = await peer.paths.at(place).revert();
  return { id: peer.paths.entries.withSha1(sha1)?.id ?? sha1, sha1, warnings: [] };
}

async function startOnce(peer: Peer, request: Request): Promise<Started> {
  const { what, signal, peers = [], files, publisher, atomic: isAtomic, follow: isFollowed, saveAs } = request;
  const { seedingLimits } = request;
  const text = typeof what === 'string' ? what : undefined;
  const folder = folderOf(request);
  const isUpdate = request.update || isAtomic || isFollowed;
  const lookUpIn = async (directory: Pick<Directory, 'find'>) => {
    const given = (await request.fetchTorrent?.()) ?? what;
    if (typeof given !== 'string') return wantedTorrent(given.bytes, given.called);
    return await untilAborted(findWanted(given, directory, peer.discovery.network), signal);
  };
  const lookUp = () => lookUpIn(peer.discovery.directory);
  const guessing = withGuesses(peer.discovery, isUpdate ? undefined : request.onWaiting);
  const find = async () => {
    const found = await (request.isRepeated ? lookUp() : lookUpIn(guessing));
    const name = saveAs ?? found.saveAs ?? (found.metainfo && visibleName(found.name!));
    const sha1 = formatInfoHash(found.infoHash);
    await request.take({ folder, sha1, savedAs: isUpdate ? name : undefined });
    return found;
  };
  const asked = { text, find, folder, peers, publisher, isAtomic, isFollowed, saveAs, signal };
  const update = isUpdate ? await findUpdate(peer, asked) : undefined;
  const found = update?.wanted ?? (await find());
  if (found.origin) request.onFound?.(`Found ${found.name}, ${found.origin}`);
  const wanted = {
    ...found,
    networks: request.networks,
    name: found.name ?? request.name,
    saveAs: saveAs ?? found.saveAs,
  };
  const { selectOnly } = found;
  // Without a selection, also download the files that an earlier run left out.
  const isLinked = (_: unknown, index: number) => !selectOnly || isSelected(selectOnly, index);
  const choices = { ...choicesOf(request), wants: files ? fileFilter(files) : isLinked };
  const start = request.paused ? 'paused' : request.preview ? 'preview' : 'run';
  const known = peer.contents.get(formatInfoHash(found.infoHash));
  const isKnown = known !== undefined;
  // An update of an earlier download makes its own checks.
  if (known && (!update || update.path === 'none')) {
    if (isFollowed) requireOwnDownload(known, request.folder);
    else if (request.isStrict) requireAsAsked(known, request);
  }
  const policy = FILE_POLICIES[isFollowed ? 'get --follow' : 'get --update'];
  let changes: SourceChanges | undefined;
  const plain = {
    mayJoin: (other: string) => !peer.paths.entries.drives(other),
    onChanges: (made: SourceChanges) => (changes = made),
  };
  const content = update
    ? await startUpdate(
        peer,
        { ...update, wanted },
        { peers, choices, start, publisher, isAtomic, ...policy, onPlace: request.take },
        signal,
      )
    : await peer.contents.download(wanted, { ...plain, folder, peers, choices, start, publisher, seedingLimits });
  if (update && seedingLimits) await peer.contents.setSeedingLimits(content.sha1, seedingLimits);
  if (isKnown && selectOnly && !files && content.download) await alsoWant(content, isLinked);
  if (isKnown && !update && isIn(content, request.folder) && start === 'run' && !peer.paths.statusOf(content.sha1))
    await askAgain(content, request);
  const warnings = [...warningsOf(found), ...ignoredFieldWarnings(found), ...(update?.warnings ?? [])];
  if (changes) warnings.push(changeWarning(content.name ?? content.sha1, changes));
  for (const { path, keptAs } of peer.paths.takeUnreported()) {
    warnings.push(`an interrupted update is finished now, and has kept your ${path} as ${keptAs}`);
  }
  const needsCluster = found.trackers.length === 0 && found.peers.length === 0 && peers.length === 0;
  const isLink = found.metainfo !== undefined || /^magnet:/i.test(text ?? '');
  const locate = () => {
    const located = clusterOrNeighbours(peer, content);
    return isLink ? explainMissingDht(content, located, request.onWarning) : located;
  };
  const named = {
    scope: request.scope,
    content,
    found,
    find: lookUp,
    mayAsk: () => peer.paths.entries.audiences.mayAskByName(peer.paths.entries.of(content)),
    isFollowed: () => peer.paths.statusOf(content.sha1) !== undefined,
    received: () => peer.manager.traffic.downMeter.total,
  };
  if (request.isUnattended && !isUpdate && found.saveAs !== undefined) pauseIfSuperseded(named, peer.contents);
  const hope = (over: AbortSignal) =>
    Promise.all([needsCluster && locate(), found.saveAs !== undefined && whenSuperseded(named, over)]);
  const id = peer.paths.entries.of(content)?.id ?? content.sha1;
  return { id, sha1: content.sha1, warnings, publisher, isKnown, hope: request.givesUp ? hope : undefined };
}

async function startFollowing(peer: Peer, request: Request): Promise<Started> {
  const { what, saveAs, publisher, peers = [], files, atomic: isAtomic } = request;
  const text = typeof what === 'string' ? what : undefined;
  const id = text && hash('sha1', JSON.stringify([text, folderOf(request), saveAs]));
  const known = text && id ? (peer.contents.get(text) ?? (await continued(peer, request, text, id))) : undefined;
  if (known) requireOwnDownload(known, request.folder);
  if (known?.savedAs !== undefined)
    await peer.paths.at({ folder: known.folder, savedAs: known.savedAs }).versions.requireUpdatable(isAtomic);
  // A download of another publisher takes an update, which ends with an error unless a peer proves the new key.
  const isUsable =
    publisher === undefined || known?.versions.has(publisher) || known?.versions.awaitedKey !== undefined;
  const { sha1, warnings, isKnown, hope }: Omit<Started, 'id'> =
    known && isUsable ? { sha1: known.sha1, warnings: [] } : await startOnce(peer, request);
  const content = peer.contents.get(sha1);
  if (!content) throw unknownContent(sha1);
  requireOwnDownload(content, request.folder);
  if (publisher !== undefined) content.versions.learn({ publisher });
  if (publisher !== undefined && content.versions.namedKey !== publisher) {
    const message = `nothing shows that ${content.name ?? sha1} is from the publisher ${publisher}; check the key`;
    throw new PeerError('OTHER_PUBLISHER', message);
  }
  // The follower may replace this content immediately.
  const entryId = peer.paths.entries.of(content)?.id ?? sha1;
  await peer.paths.follow(content, { peers, files, isAtomic }, publisher, id);
  return { id: entryId, sha1, warnings, isKnown, hope };
}

/** Returns the content of the folder that the same request has followed before. */
async function continued(peer: Peer, request: Request, text: string, id: string): Promise<PeerContent | undefined> {
  const folder = folderOf(request);
  const asked = peer.paths.entries.all.find(({ place, saved }) => place?.folder === folder && saved?.requests?.[id]);
  const key = asked?.saved?.requests?.[id];
  const savedAs = asked?.place?.savedAs ?? request.saveAs ?? text;
  const entry = peer.paths.at({ folder, savedAs });
  if (entry.source) return await peer.paths.shown(entry.source.state.sha1);
  const earlier = asked && (await entry.record());
  const { version } = earlier ? await peer.contents.versionOf(earlier.sha1) : {};
  if (!version || version.key !== key || version.key !== (request.publisher ?? version.key)) return undefined;
  const { peers = [], files, paused, atomic: isAtomic } = request;
  const wanted = { infoHash: parseInfoHash(version.sha1), name: savedAs, trackers: [], peers: [] };
  const choices = { ...choicesOf(request), ...(files && { wants: fileFilter(files) }) };
  return await entry.update(wanted, {
    peers,
    version,
    choices,
    start: paused ? 'paused' : 'run',
    isAtomic,
    ...FILE_POLICIES['get --follow'],
  });
}

/** A peer has each content only once. @throws {PeerError} SHARED, ELSEWHERE */
function requireOwnDownload(content: PeerContent, folder: string | undefined): void {
  const { sha1, name = sha1, sharedPath } = content;
  if (sharedPath !== undefined) {
    throw new PeerError('SHARED', `this peer shares ${name} from ${sharedPath}, so it cannot follow it too`);
  }
  if (isIn(content, folder)) return;
  const message = `the peer already has ${name} in ${content.folder}; follow it there, or first run \`swarmkeeper remove ${sha1}\``;
  throw new PeerError('ELSEWHERE', message);
}

/** Refuses early what a command would refuse after the request. @throws {PeerError} ELSEWHERE, NO_SUCH_FILE, OTHER_PUBLISHER */
function requireAsAsked(content: PeerContent, request: Request): void {
  const { files, publisher } = request;
  const { download, folder, savedAs, versions } = content;
  requireInFolder(content, folderOf(request));
  if (!download) return;
  if (files) {
    const matches = fileFilter(files);
    const all = download.info.files;
    const hasMatch = all.stored().some((index) => matches(all.at(index), index, all));
    if (!hasMatch) throw noMatch(download.info.name, files);
  }
  // An unfinished download takes the key, and waits for a peer that proves it.
  const isComplete = download.picker.isDone && versions.awaitedKey === undefined;
  if (publisher !== undefined && isComplete && !versions.has(publisher)) {
    throw unprovenPublisher(join(folder, savedAs!), publisher);
  }
}

/** @param folder undefined if the caller has named none, and so means any */
function isIn(content: PeerContent, folder: string | undefined): boolean {
  return folder === undefined || realFolder(resolve(folder)) === realFolder(content.folder);
}

async function clusterOrNeighbours(peer: Peer, content: PeerContent): Promise<void> {
  await peer.discovery.cluster.locate().catch(async (error) => {
    // The wait for a manifest ends by itself. A torrent file from the link's `xs=` may have brought trackers.
    const isHelped = () =>
      content.knownPeers > 0 || (content.torrentUrls && content.tiers.length > 0) || content.download?.picker.isDone;
    if (isHelped()) return;
    if (error.code !== 'NO_TRACKER' || !peer.discovery.neighbours) throw error;
    const advised = await withAdvice(peer.discovery, nobodyHas(content.name ?? content.sha1, error));
    if (!isHelped()) throw advised;
  });
}

/** Asks a listed download for the selected files that the user has moved, deleted or edited. */
async function askAgain(content: PeerContent, { files, overwrite }: Request): Promise<void> {
  const { download } = content;
  if (!files || !download) return await content.restore(overwrite);
  const others = unwantedFiles(download.info, fileFilter(files));
  // Overwriting applies to all chosen files, and the user has named only these.
  if (overwrite && !download.isShared) await content.choose(others);
  await content.restore(overwrite, (index) => !others.has(index));
}

/** Adds files to those that a listed download wants. @throws {PeerError} NO_SUCH_FILE */
async function alsoWant(content: PeerContent, wants: (file: unknown, index: number) => boolean): Promise<void> {
  const { info, unwanted } = content.download!;
  if (!info.files.stored().some((index) => wants(undefined, index))) throw nothingSelected(info.name);
  await content.choose(unwantedFiles(info, (file, index) => !unwanted.has(index) || wants(file, index)));
}

function folderOf({ folder, downloads }: Request): string {
  return resolve(folder ?? downloads);
}

function choicesOf({ sequential, overwrite }: Request) {
  return { sequential, overwrite };
}

function warningsOf({ refusedPeers = [], namesakes = 0 }: WantedContent): string[] {
  const warnings: string[] = [];
  if (refusedPeers.length > 0) {
    const where = refusedPeers.map((each) => formatEndpoint(each)).join(', ');
    warnings.push(
      `ignoring ${where}: a magnet link must not make this machine connect to itself or to its local network; if you trust these peers, add them with --peer`,
    );
  }
  if (namesakes > 0) {
    const others = namesakes === 1 ? '1 other content has' : `${namesakes} other contents have`;
    warnings.push(
      `${others} the same name but no seeders. To get another one, give its sha1 from \`swarmkeeper contents\``,
    );
  }
  return warnings;
}
