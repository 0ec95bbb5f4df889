// A machine reports what it has. The sender decides whether that is what its user asked for.

import { shownName } from '../../runtime/text/visible-text.ts';
import { type DeliveryMode, isExact } from './delivery-mode.ts';
import type { Report } from './offer-messages.ts';

export interface DeliveryDemand {
  readonly mode: DeliveryMode;
  readonly isPrivate: boolean;
  readonly isFolder: boolean;
  /** False if the path had no earlier version, so that no machine has anything to update. */
  readonly hasEarlier: boolean;
}

/** Releases up to 0.4.0 give this advice, but the file is somebody else's work. */
const MOVE_AWAY = /; move it away.*$/;

const OTHER_NAME = 'you can deliver it under another name';
/** Releases up to 0.4.0. */
const NO_PLACE = 'its release cannot say where it saved it';

export function judged(report: Report, demand: DeliveryDemand): Report {
  const shortfall = report.state === 'done' ? shortfallOf(report, demand) : undefined;
  if (shortfall !== undefined) return { ...report, state: 'paused', reason: shortfall };
  if (report.state === 'done' && report.savedAs === undefined) return { ...report, reason: report.reason ?? NO_PLACE };
  if (report.reason === undefined) return report;
  const reason = report.reason.replace(MOVE_AWAY, `; ${OTHER_NAME}`);
  if (report.state !== 'paused' || !report.editsKept || demand.mode !== 'plain') return { ...report, reason };
  const advice = demand.isPrivate
    ? '--keep-edits accepts edits, and --mirror keeps them under another name'
    : '--update keeps edits under another name';
  return { ...report, reason: `${reason}; ${advice}` };
}

function shortfallOf({ savedAs, isBeside }: Report, demand: DeliveryDemand): string | undefined {
  if (savedAs === undefined) {
    if (suitsOlderRelease(demand)) return isExact(demand.mode) ? `${NO_PLACE}; upgrade it` : undefined;
    return `its release cannot do --${demand.mode} for this, so any earlier copy there is unchanged; upgrade it`;
  }
  if (!isBeside || !isExact(demand.mode)) return undefined;
  return `it arrived as ${shownName(savedAs)}, because its own name is taken by something that you cannot update; ${OTHER_NAME}`;
}

function suitsOlderRelease({ mode, isFolder, hasEarlier }: DeliveryDemand): boolean {
  if (mode === 'mirror') return isFolder || !hasEarlier;
  return mode === 'keep-edits' ? !hasEarlier : mode !== 'update';
}
