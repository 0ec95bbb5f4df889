import type { Downloads } from '../../../../src/api/catalogue-schemas.ts';
import { DAY_MS, dayOf } from '../../../../src/tracker/base/catalogue.ts';

/** A new torrent gets a chart of this many days, so that its first bar is not as wide as the page. */
const FEWEST_DAYS = 14;
export const MOST_DAYS = 365;

/** Returns the first day of a chart that ends with `lastMs`, as `2027-01-31`. */
export function firstDayOf(lastMs: number): string {
  return new Date((dayOf(lastMs) - MOST_DAYS + 1) * DAY_MS).toISOString().slice(0, 10);
}

/** Returns the starts of the days (UTC) in Unix seconds, and their downloads. Days without any get 0. */
export function daySeries(days: Downloads['days'], lastMs: number): [number[], number[]] {
  const counts = new Map(days.map(({ day, downloads }) => [dayOf(Date.parse(day)), downloads]));
  const last = Math.max(dayOf(lastMs), ...counts.keys());
  const first = Math.min(last - FEWEST_DAYS + 1, ...counts.keys());
  const all = Array.from({ length: last - first + 1 }, (_, i) => first + i);
  return [all.map((day) => (day * DAY_MS) / 1_000), all.map((day) => counts.get(day) ?? 0)];
}
