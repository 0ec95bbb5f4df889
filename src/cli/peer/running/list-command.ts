// `list` shows people one row for each entry, and its problems below. Programs get one line for each content.

import { join } from 'node:path';
import { findPeer, requirePeer } from '../../../api/peer/client/find-peer.ts';
import type { AwaitedNameView } from '../../../api/peer/follow/following-schemas.ts';
import { machineFolder } from '../../../sharing/base/data-folder/peer-folder.ts';
import { type RunningCommand, runningCommands } from '../../../sharing/base/data-folder/running-commands.ts';
import { isAway, listedEntries, pathOf, presentVersions, withCopies } from '../../../sharing/base/listed-entries.ts';
import type { ContentStatus } from '../../../sharing/base/peer-control.ts';
import { shownRatio } from '../../../sharing/base/ratio.ts';
import { isIncomplete, lacksInWords } from '../../../sharing/items/share/left-out.ts';
import { endsTheWait, hasFailed, isGone, wantsNothing } from '../../../sharing/items/status/completion.ts';
import { printError, printJson, printLine, shownPath } from '../../terminal/output.ts';
import { type Column, formatBytes, tableLines, tableRoom, unlessEmpty } from '../../terminal/table.ts';
import { canBeCopied } from '../../terminal/text-width.ts';
import { handInLines } from '../classroom/hand-in-lines.ts';
import { busyLines, followingLines, followingState } from '../follow/listed-following.ts';
import { shownSeedingTime } from '../seeding-lines.ts';
import { deliveryCount, deliveryLines, deliveryState } from '../send/delivery-lines.ts';
import { shortSha1 } from '../short-sha1.ts';
import { keptReport } from '../view/kept-lines.ts';
import { missingManifest } from '../view/missing-manifest.ts';
import { stallLine } from '../view/stall-reporter.ts';
import { takenReport } from '../view/taken-lines.ts';
import { stateWord } from '../view/transfer-lines.ts';
import { feedLines } from './feed-lines.ts';
import { dataOfPeer } from './peer-data.ts';
import { stillPaused } from './still-paused.ts';
import { pausedTrackerLines } from './tracker-lines.ts';
import { runningPeerCommand } from './with-running-peer.ts';

/** A content of the background peer, or of a command in a terminal. */
type Listed = ContentStatus & { readonly command?: RunningCommand };

/** An entry in the table. Its first content fills the cells that have room for only one. */
type Row = Listed & {
  readonly contents: readonly Listed[];
  /** Several torrents for the same files have a row each, and only their sha1s tell them apart. */
  readonly isOneOfSeveral?: boolean;
};

export function listCommand() {
  return runningPeerCommand('list')
    .description('List what your background peer and your running commands share and download')
    .option(
      '--all',
      'With --json: also list running commands, names that wait for their publisher, and who has not handed in',
    )
    .addHelpText('after', '\nExample:\n  swarmkeeper list')
    .action(async ({ json, all: isAll, ...which }) => {
      const data = await dataOfPeer(which);
      // Scripts pass each line to `pause` or `remove`, and take NO_PEER to mean that no background peer runs.
      const hasOthers = !json || isAll;
      const commands = hasOthers ? [...new Set([data, which.data].map(machineFolder))].flatMap(runningCommands) : [];
      const peer = (await (commands.length > 0 ? findPeer(data) : requirePeer(data)))?.peer;
      try {
        const own = presentVersions((await peer?.list()) ?? []);
        const awaited = (await peer?.awaitedNames()) ?? [];
        const feeds = (await peer?.feeds()) ?? [];
        const { labels = [], handOuts = [] } = (hasOthers && (await peer?.handIns())) || {};
        const others = commands.flatMap(({ contents, ...command }) =>
          presentVersions(contents).map((content) => ({ ...content, command })),
        );
        const all: Listed[] = [...own, ...others];
        if (json) {
          for (const content of all) printJson({ ...content, path: pathOf(content) });
          for (const each of feeds) printJson({ event: 'feed', ...each });
          for (const each of hasOthers ? awaited : []) printJson({ event: 'waiting', ...each });
          for (const each of labels) printJson({ event: 'hand-ins', ...each });
          for (const each of handOuts) printJson({ event: 'answers', ...each });
          return;
        }
        const notes = [
          ...(peer ? await followingLines(peer, own) : []),
          ...awaited.map(awaitedLine),
          ...commands.flatMap(commandLines),
          ...others.flatMap(busyLines),
        ];
        if (all.length + notes.length > 0) printContents(all, own, notes);
        else if (feeds.length === 0)
          printError('The peer has no files or folders. Add one with `swarmkeeper share --background PATH`.');
        const blocks = [...all.map(deliveryLines), ...handOuts.map(handInLines)].filter((lines) => lines.length > 0);
        for (const lines of blocks) for (const line of ['', ...lines]) printLine(line);
        if (feeds.length > 0 && all.length + notes.length > 0) printLine();
        for (const line of feedLines(feeds)) printLine(line);
      } finally {
        await peer?.close();
      }
    });
}

function awaitedLine({ name, folder, problem }: AwaitedNameView): string {
  return `${shownPath(join(folder, name))} waits for its publisher${problem === null ? '' : `: ${problem}`}`;
}

function commandLines({ contents, ...command }: ReturnType<typeof runningCommands>[number]): string[] {
  if (contents.length === 0) return [`${shownCommand(command)} runs, and has no file or folder yet`];
  return contents.flatMap(({ name, sha1, reason, following }) =>
    following ? (following.problem?.message ?? []) : reason === null ? [] : `${name ?? sha1} is paused: ${reason}`,
  );
}

function shownCommand({ name, pid }: RunningCommand): string {
  return `${name} (process ${pid})`;
}

/** @param contents those of the background peer, which alone can be resumed */
function printContents(all: readonly Listed[], contents: readonly ContentStatus[], notes: readonly string[]): void {
  const rows = rowsOf(all);
  if (rows.length > 0) for (const line of tableLines(columnsFor(rows), rows)) printLine(line);
  const isStopped = (each: ContentStatus) => hasFailed(each) && (!each.following || endsTheWait(each.following));
  const problems = new Set([
    ...notes,
    ...stallLines(all),
    ...all.flatMap(webLines),
    ...all.flatMap(lackLines),
    ...all.flatMap(changedCopyLines),
    ...all.filter(wantsNothing).map((content) => `${nameOf(content)}: none of its data is chosen; check --files`),
    ...contents.flatMap(({ update, kept = [] }) =>
      [...kept, ...(update?.kept ?? [])].map((file) => keptReport(file).line),
    ),
    ...contents.flatMap((content) => (isGone(content) ? [] : (takenReport(content)?.line ?? []))),
    ...contents.filter(isStopped).map((content) => stillPaused(content).message),
    ...contents.flatMap(({ trackerError }) => trackerError ?? []),
    ...contents.flatMap(pausedTrackerLines),
  ]);
  if (all.length > 0 && problems.size > 0) printLine();
  for (const problem of problems) printLine(problem);
}

/** A change of network may concern thousands of items. */
function stallLines(all: readonly Listed[]): string[] {
  const away = all.filter((content) => isAway(content) && !content.command);
  const lineOf = (content: Listed) =>
    content.stall ? stallLine(content, content.stall, Boolean(content.command)) : [];
  if (away.length < 2) return all.flatMap(lineOf);
  const remedy = 'To allow this network, run `swarmkeeper resume NAME`, or `swarmkeeper resume --all`';
  const others = all.filter((content) => !isAway(content) || content.command);
  return [
    `${away.length} items are waiting: they were not added in this network, so they are not offered here. ${remedy}`,
    ...others.flatMap(lineOf),
  ];
}

function lackLines(content: ContentStatus): string[] {
  const lacks = lacksInWords(content.lacks);
  const path = shownPath(pathOf(content));
  if (content.isManifestMissing) return [missingManifest(path)];
  return lacks ? [`${content.isShared ? `each copy of ${path}` : path} ${lacks}`] : [];
}

function changedCopyLines({ copies = [] }: ContentStatus): string[] {
  const changed = copies.filter(({ hasChanged }) => hasChanged);
  return changed.map(({ path }) => `${shownPath(path)} has changed since you shared it; share it again`);
}

function webLines({ name, size, web }: ContentStatus): string[] {
  const notes = web?.notes.map((note) => `${name}: ${note}`) ?? [];
  if (!web?.fetcher) return notes;
  const amount = `${formatBytes(web.fetcher.bytes)}${size === null ? '' : ` of ${formatBytes(size)}`}`;
  return [...notes, `${name} waits for ${web.fetcher.name}, which has fetched ${amount}`];
}

function rowsOf(all: readonly Listed[]): Row[] {
  const byProcess = Map.groupBy(withCopies(all), ({ command }) => command?.pid);
  const rowsOfEntry = ({ contents }: { readonly contents: readonly Listed[] }): Row[] =>
    contents.length > 1 && contents.every(({ isShared }) => !isShared)
      ? contents.map((content) => ({ ...content, contents: [content], isOneOfSeveral: true }))
      : [{ ...contents[0], contents }];
  return [...byProcess.values()].flatMap(listedEntries).flatMap(rowsOfEntry);
}

/** @param isPublic whether any process offers its path to everybody */
function stateOf(content: ContentStatus, isPublic: boolean): string {
  if (isAway(content)) return 'waiting';
  if (content.hasFinishedSeeding) return 'finished';
  if (content.feed?.isRetired && content.state !== 'paused') return 'retired';
  const word = stateWord({ state: content.state, isPrivate: content.isPrivate && !isPublic && !content.publicIn });
  const shortfall = content.state === 'seeding' && isIncomplete(content) ? 'incomplete' : undefined;
  return followingState(content) ?? deliveryState(content) ?? shortfall ?? (isGone(content) ? 'moved' : word);
}

/** Returns a cell with the different texts of a path that is both shared and sent. */
function ofEach(cell: (content: Listed) => string): (row: Row) => string {
  return ({ contents }) => [...new Set(contents.map(cell))].join(', ');
}

function nameOf({ savedAs, name, sha1 }: ContentStatus): string {
  return savedAs ?? name ?? sha1;
}

/** The name, or else the folder with the name, is what `pause` and `remove` need. */
function columnsFor(all: readonly Row[]): Column<Row>[] {
  const publicPaths = new Set(all.filter(({ isPrivate, state }) => !isPrivate && state !== 'paused').map(pathOf));
  const hasPlainNames = all.every((row) => !row.isOneOfSeveral && canBeCopied(nameOf(row), tableRoom()));
  return [
    { title: 'NAME', align: 'left', cell: nameOf },
    { title: 'STATE', align: 'left', cell: ofEach((content) => stateOf(content, publicPaths.has(pathOf(content)))) },
    ...(all.some(({ following }) => following) ? [VERSION] : []),
    { title: 'DONE', align: 'right', cell: ofEach((content) => deliveryCount(content) ?? percentDone(content)) },
    { title: 'SIZE', align: 'right', cell: ({ size }) => formatBytes(size), isSpare: true },
    ...unlessEmpty(SPEEDS, all),
    ...(all.some(({ totals, seedingLimits }) => totals?.uploaded || seedingLimits) ? TOTALS : []),
    { title: 'PEERS', align: 'right', cell: ({ peers }) => String(peers), isSpare: true },
    { title: 'SHA1', align: 'left', cell: ofEach(({ sha1 }) => shortSha1(sha1)), isSpare: hasPlainNames },
    ...(all.some(({ command }) => command) ? [COMMAND] : []),
    { title: 'FOLDER', align: 'left', cell: ({ folder }) => shownPath(folder) },
  ];
}

const VERSION: Column<ContentStatus> = {
  title: 'VERSION',
  align: 'right',
  cell: ({ following, version }) => String((following ? following.version : version?.number) ?? '-'),
};

const SPEEDS: readonly Column<ContentStatus>[] = [
  { title: 'DOWN', align: 'right', cell: ({ state, downSpeed }) => speed(state === 'downloading' ? downSpeed : 0) },
  { title: 'UP', align: 'right', cell: ({ upSpeed }) => speed(upSpeed), isSpare: true },
];

const TOTALS: readonly Column<Row>[] = [
  { title: 'RATIO', align: 'right', cell: ofEach((each) => (each.totals ? shownRatio(each) : '-')), isSpare: true },
  {
    title: 'SEEDED',
    align: 'right',
    cell: ofEach((each) => (each.totals ? shownSeedingTime(each) : '-')),
    isSpare: true,
  },
];

const COMMAND: Column<Listed> = {
  title: 'COMMAND',
  align: 'left',
  cell: ({ command }) => (command ? shownCommand(command) : 'background'),
};

function percentDone(content: ContentStatus): string {
  const { bytesDone, bytesLeft } = content;
  if (bytesLeft === null || isGone(content) || wantsNothing(content)) return '-';
  return `${bytesLeft === 0 ? 100 : Math.floor((100 * bytesDone) / (bytesDone + bytesLeft))} %`;
}

function speed(bytesPerSecond: number): string {
  return bytesPerSecond === 0 ? '-' : `${formatBytes(bytesPerSecond)}/s`;
}
