// What the user reads about one machine of a delivery. It follows from the machine's last report, and from its age.

import type { Lack } from '../../peer/base/lacks.ts';
import { STALL_MS } from '../../peer/content/stall.ts';
import type { Report, ReportState } from './offer-messages.ts';
import { progressedAtMs, type RecipientStall, reportedStall, silentStall } from './recipient-stall.ts';
import type { Silence } from './silent-targets.ts';

/** A machine that was offered a content. */
export interface Recipient extends Pick<Silence, 'mistake' | 'isAmbiguous'> {
  /** Distinguishes machines of the same name, and several peers on one machine. */
  readonly id: string;
  /** The machine's name. If nothing has answered yet, the name that the user gave. */
  readonly name: string;
  /** Its address; undefined until it answers. */
  readonly host: string | undefined;
  /** `silent`: no report for a while, or none yet. */
  readonly state: ReportState | 'silent';
  readonly bytesDone: number;
  readonly bytesPerSecond: number;
  /** Why it does not continue. For a complete one, why that is not certain. */
  readonly reason: string | undefined;
  /** Set after STALL_MS without progress, unless it is complete, paused or has declined. */
  readonly stall?: RecipientStall;
  /** For both users to compare, if the content is private and there is no key. */
  readonly code?: string;
  readonly replaced?: { readonly folder: string; readonly files: number };
  /** See `MachineStatus`. */
  readonly needsUpgrade?: boolean;
  readonly savedAs?: string;
  readonly isBeside?: boolean;
  readonly replacedSource?: string;
  readonly edits?: { readonly kept: number; readonly setAside: number };
  readonly lacks?: Lack[];
}

/** What is stored of a machine that has the content, or has declined. */
export type FinalOutcome = Pick<Recipient, 'state' | 'bytesDone' | 'reason'> & ArrivalDetails;
type ArrivalDetails = Pick<Recipient, 'savedAs' | 'isBeside' | 'edits' | 'replaced' | 'replacedSource' | 'lacks'>;

export interface LastReport {
  readonly report: Report;
  readonly code: string | undefined;
  readonly atMs: number;
  readonly progressedAtMs: number;
  /** Without another report, the machine is silent after this time. */
  readonly silentAtMs: number;
}

export const UNANSWERED = {
  host: undefined,
  state: 'silent',
  bytesDone: 0,
  bytesPerSecond: 0,
  reason: undefined,
} as const;

export function lastReport(
  report: Report,
  { code, atMs, silentAtMs }: Pick<LastReport, 'code' | 'atMs' | 'silentAtMs'>,
  before?: LastReport,
): LastReport {
  return { report, code, atMs, silentAtMs, progressedAtMs: progressedAtMs(report, atMs, before) };
}

export function finalOutcomeOf({ report }: LastReport): FinalOutcome | undefined {
  const { state, bytesDone, reason } = report;
  return state === 'done' || state === 'declined' ? { state, bytesDone, reason, ...arrivalIn(report) } : undefined;
}

/** Describes a machine without a final outcome. @param epochMs the Unix time at which the clock of `nowMs` was 0 */
export function progressOf(last: LastReport, nowMs: number, epochMs: number): Omit<Recipient, 'id' | 'name' | 'host'> {
  const { report } = last;
  const { state, bytesDone, bytesPerSecond, reason } = report;
  const isSilent = nowMs > last.silentAtMs;
  const activity = isSilent
    ? { state: 'silent' as const, bytesPerSecond: 0, reason: undefined }
    : { state, bytesPerSecond, reason };
  const row = { ...activity, bytesDone, ...arrivalIn(report) };
  if (last.progressedAtMs > nowMs - STALL_MS) return row;
  const stall = isSilent ? silentStall(true) : reportedStall(report);
  return stall ? { ...row, stall: { ...stall, since: Math.round(epochMs + last.progressedAtMs) } } : row;
}

/** Describes a machine that gets no offer, because it speaks another protocol. */
export function awaitingUpgrade(reason: string): Omit<Recipient, 'id' | 'name' | 'host'> {
  return { state: 'paused', bytesDone: 0, bytesPerSecond: 0, reason, needsUpgrade: true };
}

/** Returns the times after which `progressOf` may change without another report. */
export function deadlinesOf(last: LastReport): number[] {
  return [last.silentAtMs, last.progressedAtMs + STALL_MS];
}

function arrivalIn(report: Report): ArrivalDetails {
  const { savedAs, isBeside, editsKept: kept = 0, editsSetAside: setAside = 0 } = report;
  const { replacedIn: folder, replacedFiles: files, replacedSource, lacks = [] } = report;
  return {
    ...(savedAs !== undefined && { savedAs }),
    ...(isBeside && { isBeside }),
    ...(replacedSource !== undefined && { replacedSource }),
    ...(kept + setAside > 0 && { edits: { kept, setAside } }),
    ...(folder && files ? { replaced: { folder, files } } : {}),
    ...(lacks.length > 0 && { lacks: [...lacks] }),
  };
}
