// `--dry-run`: prints who would get which files. It opens no peer, writes no file and sends nothing to other machines.
// If the user's peer is running, its list tells which files are new.

import { findPeer } from '../../../api/peer/client/find-peer.ts';
import { atOnce } from '../../../runtime/steps.ts';
import { MARK } from '../../../sharing/base/limits.ts';
import { pathOf } from '../../../sharing/base/listed-entries.ts';
import type { PeerControl } from '../../../sharing/base/peer-control.ts';
import { firstPaths, groupLeftOut } from '../../../sharing/items/share/left-out.ts';
import { type Leaf, leavesOf, privateFactsOf, withMarks } from '../../../sharing/items/share/previews/file-tree.ts';
import type { LeftOut } from '../../../sharing/items/share/previews/scan-path.ts';
import { printJson, printLine, shownPath } from '../../terminal/output.ts';
import { formatBytes } from '../../terminal/table.ts';
import { allOrReport, printFailure } from '../all-or-report.ts';
import { dataOfPeer } from '../running/peer-data.ts';
import { requireNoneMissing } from '../send/left-out-files.ts';
import type { PathScans, SourceOptions } from './path-scans.ts';

/** In the order in which their files are listed. */
const NOTES = [
  { mark: MARK.received, field: 'isReceived', text: 'received privately' },
  { mark: MARK.secret, field: 'isSecret', text: 'may be secret' },
  { mark: MARK.new, field: 'isNew', text: 'new' },
] as const;

interface Preview {
  readonly path: string;
  readonly isPublic: boolean;
  readonly isWatched: boolean;
  readonly to: readonly string[];
  readonly leaves: readonly Leaf[];
  /** The files that only the listed version has. */
  readonly removed: readonly string[];
  readonly leftOut: readonly LeftOut[];
}

/** @throws as `allOrReport`, `findPeer` and `requireNoneMissing` */
export async function printPreviews(paths: readonly string[], scans: PathScans, isSent: boolean): Promise<void> {
  const data = await dataOfPeer(scans.options);
  const peer = (await findPeer(data))?.peer;
  try {
    await printAll(paths, scans, isSent, peer);
  } finally {
    await peer?.close();
  }
}

async function printAll(
  paths: readonly string[],
  scans: PathScans,
  isSent: boolean,
  peer: PeerControl | undefined,
): Promise<void> {
  const { options } = scans;
  const json = options.json === true;
  const listed = (await peer?.list()) ?? [];
  const leftOut = new Map<string, readonly LeftOut[]>();
  const jobs = paths.map((path) => async () => {
    const own = listed.filter((each) => each.isShared && pathOf(each) === path);
    const earlier = own.findLast(({ sentBy }) => (sentBy !== undefined) === isSent);
    const isWatched = !isSent && Boolean(options.background && earlier?.following?.role === 'watch');
    const preview = {
      path,
      isPublic: !isSent,
      isWatched: isWatched || ('watch' in options && options.watch === true),
      to: options.to ?? [],
      ...(await filesOf(path, scans, earlier && (await namesIn(peer!, earlier.sha1)))),
    };
    leftOut.set(path, preview.leftOut);
    if (json) printJson(asEvent(preview));
    else for (const line of asLines(preview, options)) printLine(line);
  });
  await allOrReport(jobs, (error) => printFailure(error, json), 1);
  if (!json) printLine(`Nothing was ${isSent ? 'sent' : 'shared'}, because of --dry-run.`);
  requireNoneMissing(leftOut);
}

/** Returns the paths of the files inside a listed version. */
async function namesIn(peer: PeerControl, sha1: string): Promise<Set<string>> {
  return new Set((await peer.files(sha1)).map(({ path }) => path.split('/').slice(1).join('/')));
}

async function filesOf(path: string, scans: PathScans, earlier: ReadonlySet<string> | undefined) {
  const source = await scans.of(path);
  const found = atOnce(leavesOf(source));
  const now = new Set(found.filter(({ marks }) => marks === 0).map((each) => each.path));
  const removed = [...(earlier?.difference(now) ?? [])];
  const differences = earlier && { added: [...now.difference(earlier)], changed: [], removed };
  const { name, leftOut } = source;
  const marked = atOnce(withMarks(found, { name, differences, ...privateFactsOf(source) }));
  const leaves = marked.map((each) => ({ ...each, path: each.path || name })).sort((a, b) => rankOf(a) - rankOf(b));
  return { leaves, removed, leftOut };
}

function rankOf({ marks }: Leaf): number {
  const index = NOTES.findIndex(({ mark }) => marks & mark);
  return index < 0 ? NOTES.length : index;
}

function asEvent({ leaves, ...preview }: Preview): object {
  const files = leaves.map(({ path, size, marks }) => ({
    path,
    kind: marks & MARK.link ? 'link' : marks & MARK.folder ? 'folder' : 'file',
    size,
    ...Object.fromEntries(NOTES.filter(({ mark }) => marks & mark).map(({ field }) => [field, true])),
  }));
  return { event: 'preview', ...preview, size: sizeOf(leaves), files };
}

function* asLines(preview: Preview, options: SourceOptions): Generator<string> {
  const { path, leaves, removed, leftOut } = preview;
  const count = leaves.filter(({ marks }) => !(marks & (MARK.link | MARK.folder))).length;
  yield `${shownPath(path)}: ${count} ${count === 1 ? 'file' : 'files'}, ${formatBytes(sizeOf(leaves))}`;
  yield whoGetsIt(preview, options);
  for (const { path, size, marks } of leaves) {
    const notes = NOTES.filter(({ mark }) => marks & mark).map(({ text }) => text);
    const amount = marks & MARK.link ? 'link' : marks & MARK.folder ? 'folder' : formatBytes(size);
    yield `  ${amount.padStart(9)}  ${path}${notes.length > 0 ? `  (${notes.join(', ')})` : ''}`;
  }
  for (const group of groupLeftOut(leftOut)) yield `Left out: ${firstPaths(group.paths, group.count)}; ${group.why}`;
  if (removed.length > 0)
    yield `No longer included: ${firstPaths(removed)}; machines that have them can still read them`;
}

function whoGetsIt({ isPublic, isWatched, to }: Preview, options: SourceOptions): string {
  if (!isPublic) return `Private: only ${to.join(', ')} would get it.`;
  if ('private' in options && options.private) return 'Everybody who has its torrent file could get it.';
  const offered = to.length > 0 ? ` It would be offered to ${to.join(', ')}.` : '';
  const later = isWatched ? ' Files that are added later would become public too.' : '';
  return `Public: everybody in the network could get it.${offered}${later}`;
}

function sizeOf(leaves: readonly Leaf[]): number {
  return leaves.reduce((sum, { size }) => sum + size, 0);
}
