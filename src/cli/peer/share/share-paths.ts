// The work of `share`: hashes each path, writes its torrent file, and adds the link and the offer that the user asked for.
// If one of these steps fails, a path that was not shared before is withdrawn. Without --background, the command then
// stays to serve the others.

import { accessSync, constants, existsSync } from 'node:fs';
import { basename, dirname, join, resolve, sep } from 'node:path';
import type { CommandUnknownOpts } from '@commander-js/extra-typings';
import type { LinkView } from '../../../api/peer/links/link-schemas.ts';
import { parseInfoHash } from '../../../bittorrent/info-hash.ts';
import { formatMagnet, parseMagnet } from '../../../bittorrent/magnet.ts';
import { systemReason } from '../../../runtime/files/file-problem.ts';
import { makeFolder } from '../../../runtime/files/make-folder.ts';
import { PRIVATE_FOLDER } from '../../../runtime/files/private-files.ts';
import { removeFile } from '../../../runtime/files/remove-file.ts';
import { replaceFileSync } from '../../../runtime/files/replace-file.ts';
import { peerFolder, realFolder } from '../../../sharing/base/data-folder/peer-folder.ts';
import { pathOf, withCopies } from '../../../sharing/base/listed-entries.ts';
import type { ContentStatus, Delivery, LeftOut, SharedContent } from '../../../sharing/base/peer-control.ts';
import { withWebSeed } from '../../../sharing/items/files/served-content.ts';
import type { LocalPeer } from '../../../sharing/items/local-peer.ts';
import { DeliveryTries, type TryOptions } from '../../../sharing/send/deliveries/delivery-tries.ts';
import { CommandError } from '../../command-error.ts';
import { formatCommand } from '../../terminal/format-command.ts';
import { shownPath } from '../../terminal/output.ts';
import { formatBytes } from '../../terminal/table.ts';
import { nothingIsShared } from '../nothing-is-shared.ts';
import { linkHost } from '../peer-options.ts';
import { PIPE } from '../pipe.ts';
import { withPrivateFolder } from '../private-folder.ts';
import { LeftOutFiles, requireNoneMissing } from '../send/left-out-files.ts';
import { refuseSameNames } from '../send/same-names.ts';
import { interrupted, SendToMachines } from '../send/send-to-machines.ts';
import { tellHandedOver } from '../send/silent-machines.ts';
import { sendingKey } from '../sending-key.ts';
import { forEachPath, type SourcePeer, withSourcePeer } from '../source-peer.ts';
import { saveStandardInput } from '../standard-input.ts';
import type { TransferView } from '../view/transfer-view.ts';
import { pauseEarlierOffers } from './earlier-offers.ts';
import { choicesFor } from './included-paths.ts';
import { preflight } from './preflight.ts';
import type { ShareOptions } from './share-options.ts';
import { checkCluster, TrackerCheck } from './tracker-check.ts';

/** What all paths of one command have in common. */
type Sharing = SourcePeer & {
  readonly options: ShareOptions;
  /** The temporary file that stands for `-`, if any. */
  readonly piped: string | undefined;
  /** Undefined without --link. */
  readonly link: ((sha1: string) => Promise<LinkView>) | undefined;
  /** Shows the machines of --to. Undefined with --background. */
  readonly machines?: SendToMachines | undefined;
};

export async function sharePaths(
  paths: readonly string[],
  options: ShareOptions,
  command: CommandUnknownOpts,
): Promise<void> {
  if (!paths.includes(PIPE)) return await run(paths, undefined, options, command);
  await withPrivateFolder((folder) => run(paths, join(folder, options.name!), options, command));
}

/** @param piped the temporary file that stands for `-` */
async function run(
  paths: readonly string[],
  piped: string | undefined,
  options: ShareOptions,
  command: CommandUnknownOpts,
): Promise<void> {
  const key = options.to === undefined ? null : await sendingKey(options);
  const resolved = [...new Set(paths.map((path) => (path === PIPE ? piped! : resolve(path))))];
  if (options.update) refuseSameNames(resolved, command);
  if (options.torrents !== undefined) checkTorrentsFolder(resolve(options.torrents));
  await preflight(
    resolved.filter((path) => path !== piped),
    options,
    command,
    key,
  );
  if (options.dryRun) return;
  await withSourcePeer(options, command, key, async (source) => {
    const { isOwn, peer, view, signal } = source;
    if (piped) await saveStandardInput(piped, signal);
    if (!isOwn) {
      const link = options.link && ((sha1: string) => peer.link(sha1, options.linkPort));
      return await shareAll(resolved, { ...source, options, piped, link });
    }
    const { Links } = options.link ? await import('../../../api/peer/links/links.ts') : {};
    const onWarning = (message: string) => view.warn(message);
    const links = Links && new Links(peer, { host: linkHost(options), port: options.linkPort, onWarning });
    const purpose = options.watch ? 'follow' : options.wait ? 'wait' : 'offer';
    const machines = options.to && new SendToMachines(peer, view, options.json === true, purpose);
    void checkCluster(peer, view, options);
    try {
      await shareAll(resolved, { ...source, options, piped, link: links?.create.bind(links), machines });
    } finally {
      machines?.close();
      await links?.close();
    }
  });
}

/** @throws {CommandError} INTERRUPTED, INCOMPLETE; as `allOrReport` and `SendToMachines.everywhere` */
async function shareAll(paths: readonly string[], sharing: Sharing): Promise<void> {
  const { isOwn, peer, view, options, machines, signal, signalled } = sharing;
  const versions = isOwn && options.watch ? await showVersions(peer, view, options) : undefined;
  const before = await peer.list();
  const shared: SharedContent[] = [];
  let delivery: Delivery | undefined;
  const leftOut = new LeftOutFiles(view);
  const shareOnce = async (path: string, hashing: Sharing, tried: TryOptions | undefined) => {
    const content = await hash(path, hashing, tried, leftOut);
    const { sha1 } = content;
    try {
      await publishPresent(path, content, sharing);
      if (versions) await versions.add(sha1);
      else if (isOwn) {
        view.show(peer.content(sha1));
        view.watch(sha1);
      }
      const { watch, update, keepEdits } = options;
      const how = { follow: watch, update, keepEdits, keepOthers: sharing.keepOthers, ...tried };
      if (options.to) delivery = await peer.offer(sha1, sharing.to, how);
    } catch (error) {
      await withdrawIfNew(path, content, before, sharing);
      throw error;
    }
    return content;
  };
  const shareOne = async (path: string, hashing: Sharing) => {
    const tries = isOwn && options.to && !options.watch ? new DeliveryTries(peer.deliveries) : undefined;
    const content = await shareOnce(path, hashing, tries?.next());
    machines?.follow(content, tries && { tries, again: (tried) => shareOnce(path, hashing, tried) });
    shared.push(content);
  };
  const shareEach = (hashing: Sharing) => forEachPath(paths, hashing, (path) => shareOne(path, hashing));
  const failure = await (machines ? machines.unlessMistyped(sharing, shareEach) : shareEach(sharing));
  if (signal.aborted && options.wait) throw interrupted();
  if (signal.aborted && isOwn) return;
  if (signal.aborted && failure) {
    throw new CommandError('INTERRUPTED', 'not everything is shared; `swarmkeeper list` shows what is');
  }
  const [first] = shared;
  if (!first) throw failure;
  if (delivery && !isOwn) await tellHandedOver(delivery, view).finally(() => view.hint(PUBLIC_HINT));
  else if (options.to) view.hint(PUBLIC_HINT);
  else if (!options.private) tellHowToGet(first, sharing);
  const served = new AbortController();
  const checked = { peer, view, options, signal: AbortSignal.any([signal, served.signal]) };
  const trackers = options.announce?.length ? new TrackerCheck(shared, checked) : undefined;
  if (isOwn) {
    void trackers?.first().then(() => trackers.untilAllWork());
    const ended = options.wait ? machines!.everywhere(signalled, options.timeout) : signalled;
    await Promise.race([ended, nothingIsShared(peer, machines)]).finally(() => served.abort());
  } else await trackers?.first();
  if (failure) throw failure;
  if (isOwn && options.watch) requireNoneMissing(leftOutNow(peer));
  else leftOut.requireNoneMissing();
}

/** Returns what the latest version of each watched path leaves out. */
function leftOutNow(peer: LocalPeer): Map<string, LeftOut[]> {
  const latest = peer.contents.filter(({ sha1, following }) => following?.sha1 === sha1);
  return new Map(latest.map((content) => [pathOf(content), content.following!.leftOut as LeftOut[]]));
}

/** @param before the peer's contents before this command */
async function withdrawIfNew(
  path: string,
  { id, sha1 }: SharedContent,
  before: readonly ContentStatus[],
  { peer, view, piped }: Sharing,
): Promise<void> {
  try {
    const content = await peer.status(sha1);
    const isEarlier = (each: ContentStatus) =>
      pathOf(each) === pathOf(content) && each.sentBy === undefined && each.isPrivate === content.isPrivate;
    const wasListed = before.some((each) => each.sha1 === content.sha1 || isEarlier(each));
    const isNewTwin = content.copies !== undefined && !withCopies(before).some((each) => each.id === id);
    if (isNewTwin) await peer.remove(id);
    else if (wasListed) view.warn(`your peer had ${content.name} before, so ${shownPath(path)} stays shared`);
    // The running peer has its own copy of the standard input.
    else await peer.remove(sha1, { deleteFiles: path === piped });
  } catch (error) {
    view.warn(`cannot withdraw ${shownPath(path)}: ${(error as Error).message}`);
  }
}

const PUBLIC_HINT =
  'Everybody in the network can list and get this. To give it only to some machines, use `swarmkeeper send`.';

function tellHowToGet({ name }: SharedContent, { view, piped, options: { watch, link } }: Sharing): void {
  // Nothing else tells the user: an edit is noticed only when somebody asks for that file.
  if (!watch && !piped && !link) view.hint('Later edits are not shared. To publish each one, add --watch.');
  const get = formatCommand(['swarmkeeper', 'get', name, ...(watch ? ['--follow'] : [])]);
  view.hint(`Next: run \`${get}\` on another machine`);
}

async function hash(
  path: string,
  sharing: Sharing,
  tried: TryOptions | undefined,
  leftOut: LeftOutFiles,
): Promise<SharedContent> {
  const { isOwn, peer, view, options, piped, signal, willOffer, leaveOutChanging } = sharing;
  const row = view.hashing(basename(path));
  const { private: isPrivate, watch } = options;
  const choices = { ...choicesFor(path, options), trackers: options.announce, isPrivate, watch };
  const listeners = { onFound: row.found, onProgress: row.progress };
  const request = { ...choices, ...tried, willOffer, leaveOutChanging, ...listeners, signal };
  // The temporary file ends with this command, so the running peer needs a copy.
  const shared = path === piped && !isOwn ? peer.upload(path, request) : peer.share(path, request);
  const content = await shared.finally(row.end);
  leftOut.tell(path, content);
  if (isOwn) await pauseEarlierOffers({ path, isSent: false, leftOut: content.leftOut }, options, view);
  const { trackers } = parseMagnet(content.magnet);
  if (!isOwn && options.announce?.some((url) => !trackers.includes(url))) {
    view.warn(
      `the peer already had ${content.name} without the trackers of --announce; remove it first to change them`,
    );
  }
  return content;
}

/**
 * Writes the torrent file of a shared content, and tells the user how others get it.
 * @throws {CommandError} UNWRITABLE
 */
async function publish(path: string, content: SharedContent, sharing: Sharing): Promise<void> {
  const { peer, port, view, options, piped } = sharing;
  const { id, sha1, name, size, magnet } = content;
  const { torrents } = options;
  const torrent = torrentPath(sha1, options);
  const status = await peer.status(sha1);
  const { number: version, key } = status.version ?? {};
  if (path !== piped && realFolder(pathOf(status)) !== realFolder(path)) {
    view.warn(`${shownPath(path)} equals ${shownPath(pathOf(status))}, so the peer serves both from there`);
  }
  const link = await sharing.link?.(sha1);
  const lines = link && (await import('./link-lines.ts'));
  const bytes = await peer.torrent(sha1);
  writeWhole(torrent, link ? withWebSeed(bytes, link.url) : bytes, torrents === undefined);
  view.say(
    [
      `${path === piped ? name : shownPath(path)}  ${formatBytes(size)}`,
      `  sha1     ${sha1}`,
      `  magnet   ${magnet}`,
      `  torrent  ${torrent}`,
      ...(options.watch ? [`  key      ${key}`] : []),
    ],
    { event: 'seeding', id, sha1, name, size, path: path === piped ? PIPE : path, magnet, torrent, port, version, key },
  );
  if (link) lines?.printLink(content, link, view);
}

/**
 * As `publish`, but if the peer watches the path and has already replaced this version, it publishes the present
 * one.
 */
async function publishPresent(path: string, content: SharedContent, sharing: Sharing): Promise<void> {
  try {
    await publish(path, content, sharing);
  } catch (error) {
    if ((error as CommandError).code !== 'NOT_FOUND') throw error;
    const { sha1, size } = await sharing.peer.status(content.sha1);
    if (sha1 === content.sha1 || size === null) throw error;
    const magnet = formatMagnet({ ...parseMagnet(content.magnet), infoHash: parseInfoHash(sha1), size });
    await publishPresent(path, { ...content, sha1, size, magnet }, sharing);
  }
}

function torrentPath(sha1: string, { torrents, data }: ShareOptions): string {
  return join(torrents === undefined ? join(peerFolder(data), 'torrents') : resolve(torrents), `${sha1}.torrent`);
}

/**
 * Shows the versions of watched paths, and writes a torrent file for each. Only a folder that the user named keeps the
 * old ones.
 */
async function showVersions(peer: LocalPeer, view: TransferView, options: ShareOptions) {
  const { FollowingView } = await import('../follow/following-view.ts');
  const isOurs = options.torrents === undefined;
  const last = new Map<string, string>();
  const published = ({ sha1, name, size, following }: ContentStatus) => {
    const link = {
      infoHash: parseInfoHash(sha1),
      name: name!,
      size: size!,
      trackers: options.announce ?? [],
      peers: [],
    };
    const magnet = formatMagnet(link);
    const torrent = torrentPath(sha1, options);
    const former = last.get(following!.id);
    try {
      writeWhole(torrent, peer.content(sha1).torrent(), isOurs);
      if (isOurs && former !== undefined && former !== torrent) removeFile(former);
      last.set(following!.id, torrent);
      return { magnet, torrent };
    } catch (error) {
      view.warn((error as Error).message);
      return { magnet };
    }
  };
  return new FollowingView(peer, view, { json: options.json === true, published });
}

/**
 * Replaces a file atomically: a reader sees either the old file or the new one.
 * @param isPrivate whether only this user may read it: the URL of a tracker may contain the user's passkey
 * @throws {CommandError} UNWRITABLE
 */
function writeWhole(path: string, bytes: Uint8Array, isPrivate: boolean): void {
  try {
    makeFolder(dirname(path), isPrivate ? PRIVATE_FOLDER : undefined);
    replaceFileSync(path, bytes, { isPrivate, isSynced: false, hasOtherWriters: true });
  } catch (cause) {
    throw unwritable(`the torrent file ${path}`, cause);
  }
}

/** Fails before anything is hashed or shared. It creates nothing. @throws {CommandError} UNWRITABLE */
function checkTorrentsFolder(folder: string): void {
  let existing = folder;
  while (!existsSync(existing) && dirname(existing) !== existing) existing = dirname(existing);
  try {
    // With the separator, a file fails too.
    accessSync(join(existing, sep), constants.W_OK | constants.X_OK);
  } catch (cause) {
    throw unwritable(`torrent files to ${folder}`, cause);
  }
}

function unwritable(what: string, cause: unknown): CommandError {
  const message = `cannot write ${what}: ${systemReason(cause as Error)}; choose another folder with --torrents`;
  return new CommandError('UNWRITABLE', message, { cause });
}
