import { type CommandUnknownOpts, InvalidArgumentError, Option } from '@commander-js/extra-typings';
import { hasFailed, isFromPublisher } from '../../../peer/control/completion.ts';
import type { LocalPeer } from '../../../peer/control/local-peer.ts';
import type { ContentStatus, PeerControl } from '../../../peer/control/peer-control.ts';
import { PausedError } from '../../../peer/control/peer-error.ts';
import { CommandError } from '../../command-error.ts';
import type { OptionsOf } from '../../options/options-of.ts';
import { stopSignal } from '../../stop-signal.ts';
import { errorLines, printJson, shownPath, watchedTerminal } from '../../terminal/output.ts';
import { formatBytes } from '../../terminal/table.ts';
import { allOrReport } from '../all-or-report.ts';
import type { FollowingView } from '../following/following-view.ts';
import { nothingIsShared } from '../nothing-is-shared.ts';
import { peerAddresses, peerRunningCommand } from '../peer-options.ts';
import { peerSettings } from '../peer-settings.ts';
import { stillPaused } from '../running/chosen-contents.ts';
import { PIPE } from '../standard-input.ts';
import { keptNews } from '../view/kept-lines.ts';
import { missingManifest } from '../view/missing-manifest.ts';
import { notCopiedLines } from '../view/not-copied-lines.ts';
import { averageRate } from '../view/transfer-lines.ts';
import type { TransferView } from '../view/transfer-view.ts';
import { withPeer } from '../with-peer.ts';
import { checkTargetFolder, isSameFolder } from './target-folder.ts';

const MS = 1_000;

function declare() {
  return peerRunningCommand('get')
    .description('Download files and keep sharing them until Ctrl-C. Interrupted downloads resume')
    .argument(
      '<content...>',
      'Name or beginning of a name as listed by `swarmkeeper contents`, sha1, magnet link, link of `share --link`, or path or URL of a torrent file',
    )
    .option('-o, --output <folder>', 'Download folder; - writes a single file to the standard output, and exits', '.')
    .option('--peer <host:port>', 'Address of a peer that has the content; may be repeated', peerAddresses)
    .option(
      '--files <pattern...>',
      "Download only these files and folders of the content, such as '*.mkv' or 'photos/2026'",
    )
    .option('--sequential', 'Download in order, and give files their names from the start')
    .option('--overwrite', 'Replace existing files of yours that have the same names')
    .addOption(
      new Option(
        '--update',
        'Bring the earlier download to the new version in place; your edits and files are kept',
      ).conflicts('overwrite'),
    )
    .addOption(
      new Option('--previous', 'Undo the last update of the download with this name').conflicts([
        'update',
        'follow',
        'atomic',
        'overwrite',
        'files',
        'publisher',
      ]),
    )
    .option('--follow', 'Keep it at the newest version of its publisher. Files that you edit or add are kept')
    .addOption(
      new Option(
        '--atomic',
        'For programs that need whole versions: make the path a link to a read-only folder, and switch that link at each update',
      ).conflicts(['overwrite', 'files']),
    )
    .option(
      '--publisher <key>',
      'Download only versions from the publisher with this key, which `share --watch` prints',
      key,
    )
    .option('--no-seed', 'Exit when the download is complete instead of sharing it')
    .addOption(
      new Option('--background', 'Let your peer download it, start that peer if necessary, and return').conflicts(
        'seed',
      ),
    )
    .addHelpText(
      'after',
      '\nExample:\n  swarmkeeper get big.iso -o ./downloads --no-seed\n  swarmkeeper get lesson --follow\n  swarmkeeper get backup.tar -o - | tar x',
    );
}

function key(value: string): string {
  if (/^[0-9a-f]{64}$/i.test(value)) return value.toLowerCase();
  throw new InvalidArgumentError('A key has 64 hexadecimal digits.');
}

type GetOptions = OptionsOf<typeof declare>;

export function getCommand() {
  return declare().action(async (contents, options, command) => {
    const wanted = [...new Set(contents)];
    if (options.follow) checkFollow(options, command);
    if (options.output === PIPE) {
      checkPipe(wanted, options, command);
      const { getToPipe } = await import('./get-to-pipe.ts');
      await getToPipe(wanted[0], options, { peers: options.peer, files: options.files });
      return;
    }
    checkTargetFolder(options.output);
    if (options.background) {
      const { withBackgroundPeer } = await import('../running/background-peer.ts');
      await withBackgroundPeer(options, peerSettings(command, null, 'given'), (peer, view) =>
        forEach(wanted, options, view, (text) => handOver(peer, text, options, view)),
      );
      return;
    }
    const signalled = stopSignal();
    await withPeer(options, { keeps: 'downloads', downloads: options.output }, (peer, view) =>
      getAll(peer, wanted, options, view, signalled),
    );
  });
}

/** @throws {CommanderError} for what does not work with --follow */
function checkFollow({ output, seed }: GetOptions, command: CommandUnknownOpts): void {
  if (output === PIPE) command.error('error: --follow does not work with -o -; give -o a folder');
  if (!seed)
    command.error('error: --follow never ends, so it does not work with --no-seed; to update once, use --update');
}

/** @throws {CommanderError} for wrong usage of `-o -` */
function checkPipe(
  wanted: readonly string[],
  { json, background, update, previous, atomic, publisher }: GetOptions,
  command: CommandUnknownOpts,
): void {
  if (wanted.length > 1) command.error('error: -o - writes a single file; name only one content');
  if (json) command.error('error: -o - does not work with --json, because both use the standard output');
  if (background) command.error('error: -o - does not work with --background; give -o a folder');
  if (update || previous || atomic)
    command.error('error: -o - keeps no download that could be updated; give -o a folder');
  if (publisher) command.error('error: -o - cannot check --publisher before it writes; give -o a folder');
  // A stranger's bytes could control the terminal.
  if (process.stdout.isTTY) command.error('error: -o - does not write to a terminal; add `> FILE` or `| PROGRAM`');
}

async function getAll(
  peer: LocalPeer,
  wanted: readonly string[],
  options: GetOptions,
  view: TransferView,
  signalled: Promise<undefined>,
): Promise<void> {
  const stop = new AbortController();
  void signalled.then(() => stop.abort());
  const { FollowingView } = options.follow ? await import('../following/following-view.ts') : {};
  const versions = FollowingView && new FollowingView(peer, view, { json: options.json === true, isAwaited: true });
  let failure: Error | undefined;
  await forEach(wanted, options, view, (text) =>
    getOne(peer, text, options, view, stop.signal, versions).catch((error) => {
      if (error !== stop.signal.reason) throw error instanceof PausedError ? reportPause(error.content, view) : error;
      throw new CommandError('INTERRUPTED', `${text} is incomplete. Run the same command again to resume`);
    }),
  ).catch((error: Error) => {
    failure = error;
  });
  const isSeeding = peer.contents.some(({ state, following }) => (versions ? following?.version : state === 'seeding'));
  if (options.seed && isSeeding) await Promise.race([signalled, nothingIsShared(peer)]);
  if (failure) throw failure;
}

/** @throws as `allOrReport` */
function forEach(
  wanted: readonly string[],
  { json }: GetOptions,
  view: TransferView,
  get: (text: string) => Promise<void>,
): Promise<void> {
  const jobs = wanted.map((text) => () => get(text));
  return allOrReport(jobs, (error) => {
    const [first, ...more] = errorLines(error);
    view.warn(first, ...more);
    if (json) printJson({ event: 'error', code: error.code ?? 'INTERNAL', message: error.message });
  });
}

async function getOne(
  peer: LocalPeer,
  text: string,
  options: GetOptions,
  view: TransferView,
  signal: AbortSignal,
  versions: FollowingView | undefined,
): Promise<void> {
  const startedMs = performance.now();
  const onWarning = (message: string) => view.warn(message);
  const onFound = (message: string) => watchedTerminal() && view.hint(message);
  const start = () => peer.get(text, { ...choicesOf(options), signal, givesUp: true, onWarning, onFound });
  const download = await (versions ? versions.whenMounted(start, signal) : start());
  for (const warning of download.warnings) view.warn(warning);
  if (versions) await versions.add(download.sha1);
  else view.show(peer.content(download.sha1));
  const content = await download.completed({ signal });
  const { sha1, name, path, bytesDone: bytes, downloaded: fetched, reused = 0, isManifestMissing, update } = content;
  if (!versions) {
    if (isManifestMissing) view.warn(missingManifest(shownPath(path)));
    for (const line of notCopiedLines(shownPath(path), content.notCopied)) view.warn(line);
    for (const pattern of options.files ? peer.content(sha1).unmatched(options.files) : []) {
      view.warn(
        `${name} has no file that matches ${pattern}; --files cannot choose a link or an empty folder by itself`,
      );
    }
    tellKept(content, view);
  }
  if (options.seed) view.watch(sha1);
  const ms = performance.now() - startedMs;
  const seconds = Math.round(ms) / MS;
  const amounts =
    reused > 0
      ? `${formatBytes(fetched)} fetched, ${formatBytes(reused)} reused`
      : `${formatBytes(averageRate(fetched, ms))}/s`;
  const isUpdated = update?.state === 'updated';
  const transfer = fetched + reused === 0 && !isUpdated ? 'already complete' : `${seconds} s, ${amounts}`;
  const how = options.previous ? 'previous version restored' : isUpdated ? `updated, ${transfer}` : transfer;
  view.say([`${shownPath(path)}  ${formatBytes(bytes)}  done: ${how}`], {
    event: 'done',
    sha1,
    bytes,
    seconds,
    fetched,
    reused,
    name,
    path,
    isManifestMissing,
    notCopied: content.notCopied,
    ...(isUpdated && { replaced: update.from }),
  });
}

function tellKept({ update }: ContentStatus, view: TransferView): void {
  for (const { line, event } of update?.kept.map(keptNews) ?? []) view.say([line], event);
}

/** Lets the user's peer download a content. @throws {CommandError} ELSEWHERE, PAUSED; {PeerError} OTHER_PUBLISHER */
async function handOver(peer: PeerControl, text: string, options: GetOptions, view: TransferView): Promise<void> {
  const download = await peer.get(text, choicesOf(options));
  const { sha1, warnings } = download;
  for (const warning of warnings) view.warn(warning);
  let content = await peer.status(sha1);
  const name = content.name ?? sha1;
  // A peer has each content only once.
  if (!(await isSameFolder(content.folder, options.output))) {
    const message = `the peer already has ${name} in ${content.folder}; use it there, or first run \`swarmkeeper remove ${sha1}\``;
    throw new CommandError('ELSEWHERE', message);
  }
  const { size, bytesDone, bytesLeft } = content;
  const isPartlyWanted = size !== null && bytesLeft !== null && bytesDone + bytesLeft < size;
  if (isPartlyWanted && !options.files && !options.previous && !options.follow) await peer.choose(sha1, [''], true);
  if (content.state === 'paused') await peer.resume(sha1, { overwrite: options.overwrite });
  const isUnchecked = options.publisher !== undefined && !(await isFromPublisher(download, options.publisher));
  content = await peer.status(sha1);
  if (hasFailed(content)) throw stillPaused(content);
  if (isUnchecked)
    view.warn(`no peer has ${name} yet, so its publisher is not checked; nothing is written before that`);
  // A download is also over if --files matches nothing.
  if (content.state === 'seeding') await download.completed();
  if (options.update || options.previous || options.atomic) tellKept(content, view);
  const { state, folder } = content;
  const added = options.follow ? 'keep its newest version in' : 'download it to';
  const outcome =
    state === 'seeding' && !options.follow ? 'is complete in' : `is added; your peer will try to ${added}`;
  const what = options.previous ? 'has its previous version again in' : outcome;
  view.say([`${name} ${what} ${shownPath(folder)}; see \`swarmkeeper list\``], {
    event: 'added',
    sha1,
    name: content.name,
    folder,
    state,
  });
}

function choicesOf({ output: folder, peer: peers, files, sequential, overwrite, ...rest }: GetOptions) {
  const { update, previous, follow, atomic, publisher } = rest;
  return { folder, peers, files, sequential, overwrite, update, previous, follow, atomic, publisher };
}

/** Alternatives if the user's own files or edits are in the way. They continue the reason, which ends with a first remedy. */
const ADVICE: Readonly<Record<string, string>> = {
  FILE_EXISTS: ', replace it with --overwrite, or choose another folder with -o',
  FOLDER_EXISTS: ', or choose another folder with -o',
  CHANGED: ', or move it away to keep your version. The same command downloads the original again',
};

/** Tells programs that a problem has stopped a download, and returns the error for the user. */
function reportPause({ sha1, name, reason, reasonCode }: ContentStatus, view: TransferView): CommandError {
  view.say([], { event: 'paused', sha1, reason, code: reasonCode ?? undefined });
  const advice = ADVICE[reasonCode ?? ''] ?? '; run the same command again to resume';
  return new CommandError('PAUSED', `${name ?? sha1} is incomplete: ${reason}${advice}`);
}
