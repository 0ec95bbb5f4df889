// The name of what a delivery has replaced, such as `exam (replaced 2026-03-31)` or `task (replaced 2026-03-31, 2).txt`.

/** Matches each result of `replacedEnding`. */
export const REPLACED_ENDING = / \(replaced \d{4}-\d\d-\d\d(?:, \d+)?\)/;

/** @param number counts the replacements of one day, from 1 */
export function replacedEnding(unixMs: number, number: number): string {
  const offsetMs = new Date(unixMs).getTimezoneOffset() * 60_000;
  const day = new Date(unixMs - offsetMs).toISOString().slice(0, 10);
  return ` (replaced ${day}${number > 1 ? `, ${number}` : ''})`;
}
