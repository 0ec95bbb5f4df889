import { endsTheWait, hasFailed, pathOf, presentVersions } from '../../../peer/control/completion.ts';
import type { ContentState, ContentStatus } from '../../../peer/control/peer-control.ts';
import { printError, printJson, printLine, shownPath } from '../../terminal/output.ts';
import { type Column, formatBytes, tableLines } from '../../terminal/table.ts';
import { followingLines, followingState } from '../following/listed-following.ts';
import { keptNews } from '../view/kept-lines.ts';
import { stillPaused } from './chosen-contents.ts';
import { runningPeerCommand, withRunningPeer } from './with-running-peer.ts';

/** Enough digits to tell the contents of one peer apart. */
const SHA1_DIGITS = 10;

export function listCommand() {
  return runningPeerCommand('list')
    .description('List what the running peer shares and downloads')
    .addHelpText('after', '\nExample:\n  swarmkeeper list')
    .action(({ json, ...which }) =>
      withRunningPeer(which, async (peer) => {
        const contents = presentVersions(await peer.list());
        if (json) for (const content of contents) printJson({ ...content, path: pathOf(content) });
        else if (contents.length > 0) printContents(contents, await followingLines(peer, contents));
        else printError('The peer has no contents. Add one with `swarmkeeper share --background PATH`.');
      }),
    );
}

function printContents(contents: readonly ContentStatus[], notes: readonly string[]): void {
  const columns = contents.some(({ following }) => following) ? COLUMNS.toSpliced(2, 0, VERSION) : COLUMNS;
  for (const line of tableLines(columns, contents)) printLine(line);
  const isStopped = (each: ContentStatus) => hasFailed(each) && (!each.following || endsTheWait(each.following));
  const problems = new Set([
    ...notes,
    ...contents.flatMap(({ update }) => update?.kept.map((file) => keptNews(file).line) ?? []),
    ...contents.filter(isStopped).map((content) => stillPaused(content).message),
    ...contents.flatMap(({ trackerError }) => trackerError ?? []),
  ]);
  if (problems.size > 0) printLine();
  for (const problem of problems) printLine(problem);
}

const STATES: Readonly<Record<ContentState, string>> = {
  metadata: 'looking for peers',
  checking: 'checking',
  downloading: 'downloading',
  seeding: 'sharing',
  paused: 'paused',
};

const VERSION: Column<ContentStatus> = {
  title: 'VERSION',
  align: 'right',
  cell: ({ following, version }) => String((following ? following.version : version?.number) ?? '-'),
};

/** The path can be long, so it comes last. */
const COLUMNS: readonly Column<ContentStatus>[] = [
  { title: 'SHA1', align: 'left', cell: ({ sha1 }) => sha1.slice(0, SHA1_DIGITS) },
  { title: 'STATE', align: 'left', cell: (content) => followingState(content) ?? STATES[content.state] },
  { title: 'DONE', align: 'right', cell: percentDone },
  { title: 'SIZE', align: 'right', cell: ({ size }) => formatBytes(size) },
  { title: 'DOWN', align: 'right', cell: ({ state, downSpeed }) => speed(state === 'downloading' ? downSpeed : 0) },
  { title: 'UP', align: 'right', cell: ({ upSpeed }) => speed(upSpeed) },
  { title: 'PEERS', align: 'right', cell: ({ peers }) => String(peers) },
  { title: 'PATH', align: 'left', cell: (content) => shownPath(pathOf(content)) },
];

function percentDone({ bytesDone, bytesLeft }: ContentStatus): string {
  if (bytesLeft === null) return '-';
  return `${bytesLeft === 0 ? 100 : Math.floor((100 * bytesDone) / (bytesDone + bytesLeft))} %`;
}

function speed(bytesPerSecond: number): string {
  return bytesPerSecond === 0 ? '-' : `${formatBytes(bytesPerSecond)}/s`;
}
