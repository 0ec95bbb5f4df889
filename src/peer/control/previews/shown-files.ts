// What a preview with tick boxes has shown. A token cannot stand for it, because the user changes the ticks afterwards,
// and because a file that keeps changing must not hold up the others once it is unticked.

import { storedState } from '../../disk/stored-state.ts';
import { filesIn } from '../../disk/tree/found-files.ts';
import type { FoundFile, Source, Tick } from '../../disk/tree/source.ts';
import { Ticks } from '../../disk/tree/ticks.ts';

export interface ShownFiles {
  /** The scan with the excluded files too. */
  readonly all: Source;
  /** The paths that were shown without a tick. */
  readonly unticked: ReadonlySet<string>;
}

export function hasTickedFile(shown: ShownFiles, ticks: readonly Tick[]): boolean {
  const isTicked = tickedIn(shown, ticks);
  return filesIn(shown.all.files).some(isTicked);
}

/**
 * Returns whether a scan has exactly the ticked files and links, unchanged, and no folder that was not shown.
 * @param isWatched true if later changes are published anyway. Its files may then have changed, or be missing while busy
 */
export function isAsShown(source: Source, shown: ShownFiles, ticks: readonly Tick[], isWatched: boolean): boolean {
  const isTicked = tickedIn(shown, ticks);
  const textsOf = ({ files, links }: Source, keeps: typeof isTicked) => [
    ...filesIn(files)
      .filter(keeps)
      .map(({ path, mode, state }) => JSON.stringify(isWatched ? path : [path, mode, storedState(state)])),
    ...links.filter(keeps).map(({ path, target }) => JSON.stringify([path, target])),
  ];
  const wanted = new Set(textsOf(shown.all, isTicked));
  const found = textsOf(source, () => true);
  const folders = new Set(shown.all.folders.map(({ path }) => path.join('/')));
  return (
    (isWatched || found.length === wanted.size) &&
    found.every((text) => wanted.has(text)) &&
    source.folders.every(({ path }) => folders.has(path.join('/')))
  );
}

function tickedIn({ unticked }: ShownFiles, list: readonly Tick[]): (entry: Pick<FoundFile, 'path'>) => boolean {
  const ticks = new Ticks(list);
  return (entry) => {
    const path = entry.path.join('/');
    return ticks.at(path) ?? !unticked.has(path);
  };
}
