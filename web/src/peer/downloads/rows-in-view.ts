import { useEffect, useState } from 'preact/hooks';

/** Extra rows on both sides, so that the keyboard can reach the next rows and scrolling shows no gap. */
const SPARE_ROWS = 8;

export interface RowsInView {
  readonly first: number;
  readonly end: number;
}

/** Returns the rows of a list to render: the visible ones and SPARE_ROWS on both sides. All sizes are in pixels. */
export function rowsInView(count: number, rowHeight: number, listTop: number, viewHeight: number): RowsInView {
  const first = Math.floor(-listTop / rowHeight) - SPARE_ROWS;
  const end = Math.ceil((viewHeight - listTop) / rowHeight) + SPARE_ROWS;
  // After the list became shorter, it may end above the visible area.
  const start = Math.max(0, Math.min(first, count - 1));
  return { first: start, end: Math.max(start, Math.min(count, end)) };
}

/** The same for a list that scrolls with the page. @param list the element that contains the rows */
export function useRowsInView(list: { current: HTMLElement | null }, count: number, rowHeight: number): RowsInView {
  const look = () => rowsInView(count, rowHeight, list.current?.getBoundingClientRect().top ?? 0, innerHeight);
  const [rows, setRows] = useState(look);
  useEffect(() => {
    const follow = () => {
      const next = look();
      setRows((before) => (before.first === next.first && before.end === next.end ? before : next));
    };
    follow();
    addEventListener('scroll', follow, { passive: true });
    addEventListener('resize', follow);
    // The list also moves when something above it appears or goes.
    const page = new ResizeObserver(follow);
    page.observe(list.current?.closest('.page') ?? document.body);
    return () => {
      page.disconnect();
      removeEventListener('scroll', follow);
      removeEventListener('resize', follow);
    };
  }, [count, rowHeight]);
  return { first: Math.min(rows.first, count), end: Math.min(Math.max(rows.end, rows.first), count) };
}
