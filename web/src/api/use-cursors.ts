import { useState } from 'preact/hooks';
import { currentPlace, keepPlace } from '../routing/place.ts';

export interface Cursors {
  /** The `after` parameter for the current page; undefined for the first page. */
  readonly after: string | undefined;
  /** Number of rows before the current page. */
  readonly before: number;
  /** Goes to the first page; undefined if that is the current page. */
  readonly first: (() => void) | undefined;
  readonly previous: (() => void) | undefined;
  /** Returns a function that goes to the next page. @param cursor `next` of the current page; nullish if it is the last one */
  readonly next: (cursor: string | null | undefined) => (() => void) | undefined;
}

/**
 * Navigates a list for which the server returns only a cursor to the next page: remembers the cursors of the visited pages,
 * in the browser's history.
 * @param list identifies the list on its page; a different list starts at its first page
 */
export function useCursors(list: string, pageSize: number): Cursors {
  const [, setTurns] = useState(0);
  const kept = currentPlace().cursors ?? {};
  const cursors = Object.hasOwn(kept, list) ? kept[list] : [];
  const go = (next: readonly string[]) => () => {
    keepPlace({ cursors: { ...currentPlace().cursors, [list]: next } });
    setTurns((turns) => turns + 1);
  };
  const isFirst = cursors.length === 0;
  return {
    after: cursors.at(-1),
    before: cursors.length * pageSize,
    first: isFirst ? undefined : go([]),
    previous: isFirst ? undefined : go(cursors.slice(0, -1)),
    next: (cursor) => (cursor == null ? undefined : go([...cursors, cursor])),
  };
}
