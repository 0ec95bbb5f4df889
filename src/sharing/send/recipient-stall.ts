// Why a machine in the sender's table makes no progress. A machine that downloads knows that best. The sender adds
// what no report says: that the machine is silent, that its user has not decided, or that it gives no reason.

import { STALL_MS } from '../../peer/content/stall.ts';
import type { Report } from './offer-messages.ts';

export interface RecipientStall {
  /** A `StallCode` of the machine, or SILENT, NOT_ACCEPTED or NO_PROGRESS. */
  readonly code: string;
  readonly message: string;
  /** The last progress, Unix time in milliseconds on the sender's clock. */
  readonly since: number;
}

type Reason = Omit<RecipientStall, 'since'>;
type Advance = Pick<Report, 'state' | 'bytesDone' | 'bytesPerSecond'>;

/** Returns when a machine last made progress, given its new report and what was known before. */
export function progressedAtMs(
  report: Report,
  nowMs: number,
  before: { readonly report: Report; readonly progressedAtMs: number } | undefined,
): number {
  if (report.stallCode !== undefined) return Math.min(before?.progressedAtMs ?? nowMs, nowMs - STALL_MS);
  if (!before || hasAdvanced(before.report, report)) return nowMs;
  return report.isProgressing ? Math.max(before.progressedAtMs, nowMs - STALL_MS) : before.progressedAtMs;
}

/**
 * Explains a machine that reports, and whose last progress is at least STALL_MS ago. Undefined if it needs no reason.
 */
export function reportedStall({ state, bytesDone, reason, stallCode, isProgressing }: Report): Reason | undefined {
  if (state === 'asked') return { code: 'NOT_ACCEPTED', message: reason ?? 'its user has not accepted yet' };
  if (state !== 'downloading' || isProgressing) return undefined;
  return { code: stallCode ?? 'NO_PROGRESS', message: reason ?? (bytesDone === 0 ? NOT_BEGUN : NOT_CONTINUED) };
}

/** @param reason why it does not answer, if that is known */
export function silentStall(hasAnswered: boolean, reason?: string): Reason {
  return { code: 'SILENT', message: reason ?? (hasAnswered ? GONE : NO_ANSWER) };
}

/**
 * On a slow link, one piece takes minutes, so the speed counts too. It is an average, and only falls once data stops.
 */
function hasAdvanced(before: Advance, now: Advance): boolean {
  const isReceiving = now.bytesPerSecond > 0 && now.bytesPerSecond >= before.bytesPerSecond;
  return isReceiving || now.bytesDone !== before.bytesDone || now.state !== before.state;
}

const NOT_BEGUN = 'it has accepted, but has received nothing; is a firewall in the way?';
const NOT_CONTINUED = 'it answers, but its download does not advance; `swarmkeeper list` there may say why';
const GONE = 'it has stopped answering; is it switched off, or disconnected?';
const NO_ANSWER = 'no answer; is `swarmkeeper peer` running there?';
