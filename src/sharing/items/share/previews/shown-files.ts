// What a preview with tick boxes has shown. A token cannot stand for it, because the user changes the ticks afterwards,
// and because a file that keeps changing must not hold up the others once it is unticked.

import { compareTables } from '../../../../bittorrent/files/compare-tables.ts';
import { countOf, filterRuns } from '../../../../bittorrent/files/file-runs.ts';
import { isEditorCopy } from '../../../../peer/disk/tree/editor-copies.ts';
import { isAlike } from '../../../../peer/disk/tree/found-files.ts';
import type { Source, Tick } from '../../../../peer/disk/tree/source.ts';
import { foldersAbove, Ticks } from '../../../../peer/disk/tree/ticks.ts';

export interface ShownFiles {
  /** The scan with the excluded files too. */
  readonly all: Source;
  /** The paths that were shown without a tick. */
  readonly unticked: ReadonlySet<string>;
}

/** Returns the paths that need a tick of their own. @param all see `ShownFiles` */
export function privatePathsOf({ named }: Source): string[] {
  return named.map(({ path }) => path).filter((path) => path !== '');
}

/** Gives each editor's copy a tick of its own. Otherwise the scan would treat it like its original, whatever its box has shown. */
export function withTicksOfCopies(shown: ShownFiles, ticks: readonly Tick[]): Tick[] {
  const isTicked = tickedIn(shown, ticks);
  const { table } = shown.all.files;
  const copies = table.where((index) => isEditorCopy(table.nameOf(index))).map((index) => table.insideOf(index));
  return [...ticks, ...copies.map((path) => ({ path, isTicked: isTicked(path) }))];
}

export function hasTickedFile(shown: ShownFiles, ticks: readonly Tick[]): boolean {
  const isTicked = tickedIn(shown, ticks);
  const { table } = shown.all.files;
  return table.some((index) => isTicked(table.insideOf(index)));
}

/**
 * Returns whether a scan has exactly the ticked files and links, unchanged, and no folder that was not shown.
 * @param isWatched true if later changes are published anyway. Its files may then have changed, or be missing while busy
 */
export function isAsShown(source: Source, shown: ShownFiles, ticks: readonly Tick[], isWatched: boolean): boolean {
  const { all } = shown;
  const isTicked = tickedIn(shown, ticks);
  const { table } = all.files;
  const hasExceptions = ticks.length > 0 || shown.unticked.size > 0;
  const unticked = new Set(hasExceptions ? table.where((index) => !isTicked(table.insideOf(index))) : []);
  const isShown = (from: number, to: number) =>
    !unticked.has(from) && (isWatched || isAlike(all.files, from, source.files, to));
  const files = countOf(filterRuns(compareTables(table, source.files.table), isShown));
  const links = new Set(all.links.filter(({ path }) => isTicked(path.join('/'))).map(textOf));
  const folders = new Set(all.folders.map(({ path }) => path.join('/')));
  const hasAll = files === table.length - unticked.size && source.links.length === links.size;
  return (
    (isWatched || hasAll) &&
    files === source.files.table.length &&
    source.links.every((link) => links.has(textOf(link))) &&
    source.folders.every(({ path }) => folders.has(path.join('/')))
  );
}

function textOf({ path, target }: Source['links'][number]): string {
  return JSON.stringify([path, target]);
}

/** A tick above a private path does not name it. */
function tickedIn({ all, unticked }: ShownFiles, list: readonly Tick[]): (path: string) => boolean {
  const ticks = new Ticks(list);
  const named = new Set(ticks.list.map(({ path }) => path));
  const guarded = new Set(privatePathsOf(all));
  const isUnnamed = (path: string) => {
    const nearest = [path, ...foldersAbove(path)].find((each) => named.has(each) || guarded.has(each));
    return nearest === undefined || !named.has(nearest);
  };
  return (path) => !(unticked.has(path) && isUnnamed(path)) && (ticks.at(path) ?? true);
}
