import { useEffect, useState } from 'preact/hooks';

/** A row can be accepted once it has been on the page this long. An earlier click was meant for something else. */
const NOTICE_MS = 1_000;

/** Returns the rows that the user has had time to see. */
export function useSeen<Row extends { readonly id?: string | undefined }>(rows: readonly Row[]): Row[] {
  const [shownAtMs] = useState(() => new Map<Row['id'], number>());
  const [nowMs, setNowMs] = useState(0);
  useEffect(() => {
    const ids = new Set(rows.map(({ id }) => id));
    for (const id of shownAtMs.keys()) if (!ids.has(id)) shownAtMs.delete(id);
    for (const id of ids) if (!shownAtMs.has(id)) shownAtMs.set(id, performance.now());
    const dueMs = Math.min(...[...shownAtMs.values()].map((atMs) => atMs + NOTICE_MS).filter((atMs) => atMs > nowMs));
    if (dueMs === Number.POSITIVE_INFINITY) return;
    const timer = setTimeout(() => setNowMs(Math.max(dueMs, performance.now())), dueMs - performance.now());
    return () => clearTimeout(timer);
  }, [rows, nowMs, shownAtMs]);
  return rows.filter(({ id }) => (shownAtMs.get(id) ?? nowMs) + NOTICE_MS <= nowMs);
}
