import { basename, dirname, join, resolve } from 'node:path';
import type { CommandUnknownOpts } from '@commander-js/extra-typings';
import type { LinkView } from '../../../api/peer/links/link-schemas.ts';
import { parseInfoHash } from '../../../bittorrent/info-hash.ts';
import { formatMagnet, parseMagnet } from '../../../bittorrent/magnet.ts';
import type { LocalPeer } from '../../../peer/control/local-peer.ts';
import type {
  ContentStatus,
  Delivery,
  PeerControl,
  SharedContent,
  ShareOptions as TorrentOptions,
} from '../../../peer/control/peer-control.ts';
import { peerFolder } from '../../../peer/control/peer-folder.ts';
import { withWebSeed } from '../../../peer/control/served-content.ts';
import { systemReason } from '../../../runtime/files/file-problem.ts';
import { makeFolder } from '../../../runtime/files/make-folder.ts';
import { PRIVATE_FOLDER } from '../../../runtime/files/private-files.ts';
import { removeFile } from '../../../runtime/files/remove-file.ts';
import { replaceFileSync } from '../../../runtime/files/replace-file.ts';
import { CommandError } from '../../command-error.ts';
import { stopSignal } from '../../stop-signal.ts';
import { formatCommand } from '../../terminal/format-command.ts';
import { printJson, shownPath } from '../../terminal/output.ts';
import { formatBytes } from '../../terminal/table.ts';
import { allOrReport } from '../all-or-report.ts';
import { nothingIsShared } from '../nothing-is-shared.ts';
import { peerSettings } from '../peer-settings.ts';
import { PIPE } from '../pipe.ts';
import { withPrivateFolder } from '../private-folder.ts';
import { warningOfReplaced } from '../send/replaced-deliveries.ts';
import { interrupted, SendToMachines } from '../send/send-to-machines.ts';
import { tellHandedOver } from '../send/silent-machines.ts';
import { sendingKey } from '../sending-key.ts';
import { saveStandardInput } from '../standard-input.ts';
import { tellLeftOut } from '../view/left-out-lines.ts';
import type { TransferView } from '../view/transfer-view.ts';
import { withPeer } from '../with-peer.ts';
import { secretsWarning } from './secret-lines.ts';
import type { ShareOptions } from './share-options.ts';

/** Shares that the user's peer is asked for at the same time. It hashes fewer, and refuses a thousand. */
const HANDED_OVER_TOGETHER = 8;

/** The work of `share`, once its options are checked. */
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
  const signalled = stopSignal();
  const resolved = [...new Set(paths.map((path) => (path === PIPE ? piped! : resolve(path))))];
  const stop = new AbortController();
  void signalled.then(() => stop.abort());
  const common = { options, piped, signal: stop.signal };
  if (options.background) {
    const { withBackgroundPeer } = await import('../running/background-peer.ts');
    const settings = peerSettings(command, key, 'given');
    await withBackgroundPeer({ ...options, signal: stop.signal }, settings, async (peer, view, port) => {
      if (piped) await saveStandardInput(piped, stop.signal);
      const sharing: Sharing = {
        ...common,
        peer,
        view,
        port,
        // The temporary file ends with this command, so the peer needs a copy.
        share: (path, choices) => (path === piped ? peer.upload(path, choices) : peer.share(path, choices)),
        link: options.link && ((sha1) => peer.link(sha1, options.linkPort)),
      };
      await warningOfReplaced(peer, view, () => handOver(resolved, sharing));
    });
    return;
  }
  // Torrents are created anew each time, so the peer keeps nothing about them.
  await withPeer(options, { command: 'share', keeps: 'nothing', downloads: '.', key }, async (peer, view) => {
    if (piped) await saveStandardInput(piped, stop.signal);
    const { Links } = options.link ? await import('../../../api/peer/links/links.ts') : {};
    const links =
      Links &&
      new Links(peer, { host: options.host, port: options.linkPort, onWarning: (message) => view.warn(message) });
    const share = peer.share.bind(peer);
    const link = links?.create.bind(links);
    const machines =
      options.to &&
      new SendToMachines(
        peer,
        options.to,
        view,
        options.json === true,
        options.watch ? 'follow' : options.wait ? 'wait' : 'offer',
      );
    try {
      await shareAll(resolved, { ...common, peer, view, port: peer.port, share, link }, machines, signalled);
    } finally {
      machines?.close();
      await links?.close();
    }
  });
}

/** What all paths of one command have in common. */
interface Sharing<Peer extends PeerControl = PeerControl> {
  readonly peer: Peer;
  /** The peer's port for other peers. */
  readonly port: number;
  readonly view: TransferView;
  readonly options: ShareOptions;
  /** The temporary file that stands for `-`, if any. */
  readonly piped: string | undefined;
  readonly share: (path: string, options: TorrentOptions) => Promise<SharedContent>;
  /** Undefined without --link. */
  readonly link: ((sha1: string) => Promise<LinkView>) | undefined;
  /** Cancels hashing. */
  readonly signal: AbortSignal;
}

/** Shares the paths until the signal arrives. @param machines undefined if nothing is sent to other machines */
async function shareAll(
  paths: readonly string[],
  sharing: Sharing<LocalPeer>,
  machines: SendToMachines | undefined,
  signalled: Promise<undefined>,
): Promise<void> {
  const { peer, view, options, signal } = sharing;
  if (!options.private) void warnOfNobody(peer, view, options);
  const shared = new Map<string, SharedContent>();
  const versions = options.watch ? await showVersions(peer, view, options) : undefined;
  const jobs = paths.map((path) => async () => {
    const content = await hash(path, sharing);
    await publish(path, content, sharing).catch(async (error) => {
      await peer.remove(content.sha1);
      throw error;
    });
    shared.set(content.sha1, content);
    if (versions) await versions.add(content.sha1);
    else {
      view.show(peer.content(content.sha1));
      view.watch(content.sha1);
    }
    await machines?.send(content, options.update);
  });
  let failure: Error | undefined;
  await allOrReport(jobs, (error) => report(error, sharing)).catch((error: Error) => {
    failure = error;
  });
  if (signal.aborted && options.wait) throw interrupted();
  if (signal.aborted) return;
  // Keep sharing what succeeded; the exit code reports the failures.
  const [first] = shared.values();
  if (first) {
    // Machines named by --to need no command.
    if (!options.private && !machines) tellHowToGet(first, sharing);
    if (machines) view.hint(PUBLIC_HINT);
    await Promise.race([
      options.wait ? machines!.everywhere(signalled, options.timeout) : signalled,
      nothingIsShared(peer),
    ]);
  }
  if (failure) throw failure;
}

/**
 * Lets the user's peer share the paths, and resolves once it does.
 * @throws {CommandError} INTERRUPTED; as `allOrReport`
 */
async function handOver(paths: readonly string[], sharing: Sharing): Promise<void> {
  const { peer, view, options, signal } = sharing;
  let delivery: Delivery | undefined;
  let first: SharedContent | undefined;
  const jobs = paths.map((path) => async () => {
    const content = await hash(path, sharing);
    await publishPresent(path, content, sharing);
    const { trackers } = parseMagnet(content.magnet);
    if (options.announce?.some((url) => !trackers.includes(url))) {
      view.warn(
        `the peer already had ${content.name} without the trackers of --announce; remove it first to change them`,
      );
    }
    if (options.to)
      delivery = await peer.offer(content.sha1, options.to, { follow: options.watch, update: options.update });
    first ??= content;
  });
  await allOrReport(jobs, (error) => report(error, sharing), HANDED_OVER_TOGETHER).catch((error) => {
    if (!signal.aborted) throw error;
    throw new CommandError('INTERRUPTED', 'not everything is shared; `swarmkeeper list` shows what is');
  });
  if (delivery) await tellHandedOver(delivery, view);
  if (!first || options.private) return;
  if (options.to) view.hint(PUBLIC_HINT);
  else tellHowToGet(first, sharing);
}

function report(error: Error & { code?: string }, { view, options, signal }: Sharing): void {
  if (signal.aborted) return;
  view.warn(error.message);
  if (options.json) printJson({ event: 'error', code: error.code ?? 'INTERNAL', message: error.message });
}

const PUBLIC_HINT =
  'Everybody in the network can list and get this. To give it only to some machines, use `swarmkeeper send`.';

function tellHowToGet({ name }: SharedContent, { view, piped, options: { watch, link } }: Sharing): void {
  // Nothing else tells the user: an edit is noticed only when somebody asks for that file.
  if (!watch && !piped && !link) view.hint('Later edits are not shared. To publish each one, add --watch.');
  const get = formatCommand(['swarmkeeper', 'get', name, ...(watch ? ['--follow'] : [])]);
  view.hint(`Next: run \`${get}\` on another machine`);
}

async function hash(path: string, { share, view, options, signal }: Sharing): Promise<SharedContent> {
  const row = view.hashing(basename(path));
  const { exclude, followLinks, watch } = options;
  const choices = { trackers: options.announce, isPrivate: options.private, exclude, followLinks, watch };
  const onSecrets = secretsWarning(path, exclude ?? [], view);
  const content = await share(path, { ...choices, onSecrets, onProgress: row.progress, signal }).finally(row.end);
  tellLeftOut(path, content, view);
  return content;
}

/**
 * Writes the torrent file of a shared content, and tells the user how others get it.
 * @throws {CommandError} UNWRITABLE
 */
async function publish(path: string, content: SharedContent, sharing: Sharing): Promise<void> {
  const { peer, port, view, options, piped } = sharing;
  const { sha1, name, size, magnet } = content;
  const { torrents } = options;
  const torrent = torrentPath(sha1, options);
  const { number: version, key } = (await peer.status(sha1)).version ?? {};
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
    { event: 'seeding', sha1, name, size, path: path === piped ? PIPE : path, magnet, torrent, port, version, key },
  );
  if (link) lines?.printLink(sha1, link, view);
}

/**
 * As `publish`, but if the user's peer watches the path and has already replaced this version, it publishes the present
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
  const { FollowingView } = await import('../following/following-view.ts');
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

/** Warns if no tracker answers although the user needs one, or has named one. The peer keeps looking for it. */
async function warnOfNobody(peer: LocalPeer, view: TransferView, options: ShareOptions): Promise<void> {
  const { localDiscovery, tracker, cluster } = options;
  if (localDiscovery && !tracker && !cluster) return;
  try {
    await peer.locateTracker();
  } catch (error) {
    const { code, message } = error as Error & { code?: string };
    const who = localDiscovery ? 'only this network' : 'nobody';
    if (code === 'NO_TRACKER') view.warn(`${message}; until a tracker answers, ${who} can find what you share`);
  }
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
    throw new CommandError(
      'UNWRITABLE',
      `cannot write the torrent file ${path}: ${systemReason(cause as Error)}; choose another folder with --torrents`,
      { cause },
    );
  }
}
