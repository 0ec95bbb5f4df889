// Cluster time stands still while no instance runs, and a restarted instance resumes it from its last batch. So an instance cannot
// convert it to a date by its own clock. Instead, each master records the date at which its term began.

import { MalformedError } from '../../cluster/transport/wire.ts';

/** The beginning of a master's term. */
export interface TermStart {
  readonly term: number;
  /** Cluster time. All batches of earlier terms have a lower time. */
  readonly seconds: number;
  /** The same moment in Unix time. */
  readonly unixMs: number;
}

export interface Calendar {
  readonly clusterId: string;
  /** Oldest first. Has the latest term, and each earlier one before which cluster time paused or jumped. */
  readonly starts: readonly TermStart[];
}

/** Smaller differences between cluster time and the wall clock are not recorded. */
export const TOLERANCE_MS = 2_000;
/** Beyond this, the oldest pauses are forgotten, so that dates before them are too late. */
export const MAX_STARTS = 1_000;

/** Converts seconds of cluster time to Unix time in milliseconds. Returns undefined if no term is known. */
export function dateOf(starts: readonly TermStart[], seconds: number): number | undefined {
  const start = starts.findLast((each) => each.seconds <= seconds) ?? starts.at(0);
  return start && offsetOf(start) + seconds * 1000;
}

/** Adds the start of a new term, or corrects that of the latest. */
export function withStart(starts: readonly TermStart[], start: TermStart): TermStart[] {
  const earlier = starts.filter(({ seconds }) => seconds < start.seconds);
  const last = earlier.at(-1);
  const beforeLast = earlier.at(-2);
  if (last && beforeLast && Math.abs(offsetOf(last) - offsetOf(beforeLast)) <= TOLERANCE_MS) earlier.pop();
  return [...earlier, start].slice(-MAX_STARTS);
}

/** Unix time minus cluster time, in milliseconds. */
export function offsetOf({ seconds, unixMs }: TermStart): number {
  return unixMs - seconds * 1000;
}

/** Reads the JSON of a calendar. @throws {MalformedError} */
export function parseCalendar(text: string): Calendar {
  const { clusterId, starts } = parseJson(text) ?? {};
  if (typeof clusterId !== 'string' || !Array.isArray(starts) || starts.length > MAX_STARTS || !starts.every(isStart)) {
    throw new MalformedError('invalid calendar');
  }
  return { clusterId, starts: starts.map(({ term, seconds, unixMs }) => ({ term, seconds, unixMs })) };
}

function parseJson(text: string): Record<string, unknown> | null {
  try {
    return JSON.parse(text);
  } catch (cause) {
    throw new MalformedError('the calendar is not JSON', { cause });
  }
}

function isStart(value: Partial<TermStart> | null): value is TermStart {
  return [value?.term, value?.seconds, value?.unixMs].every((each) => Number.isSafeInteger(each));
}
