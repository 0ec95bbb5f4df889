// A machine reports what it has. The sender decides whether that is what its user asked for.

import { shownName } from '../../runtime/text/visible-text.ts';
import { lacksInWords } from '../base/lacks.ts';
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

/** Release 0.6.0 gives this reason. */
const OTHER_FOLDER = 'or from another source folder';

const OTHER_NAME = 'you can deliver it under another name';
/** Releases up to 0.4.0. */
const NO_PLACE = 'its release cannot say where it saved it';

export function judged(report: Report, demand: DeliveryDemand): Report {
  const shortfall = report.state === 'done' ? shortfallOf(report, demand) : undefined;
  if (shortfall !== undefined) return { ...report, state: 'paused', reason: shortfall };
  if (report.state === 'done' && report.savedAs === undefined) return { ...report, reason: report.reason ?? NO_PLACE };
  if (report.reason === undefined) return report;
  const reason = report.reason
    .replace(MOVE_AWAY, `; ${OTHER_NAME}`)
    .replace(OTHER_FOLDER, '$&, which it can replace after an upgrade');
  const advice = report.state === 'paused' && report.editsKept ? adviceOnEdits(report, demand) : undefined;
  return { ...report, reason: advice ? `${reason}; ${advice}` : reason };
}

function adviceOnEdits(report: Report, demand: DeliveryDemand): string | undefined {
  if (demand.mode === 'plain') return '--keep-edits accepts edits, and --update keeps them under another name';
  return ignoresCorrection(report, demand) ? 'its release cannot do --keep-edits for this; upgrade it' : undefined;
}

function shortfallOf(report: Report, demand: DeliveryDemand): string | undefined {
  const { savedAs, isBeside } = report;
  if (savedAs === undefined || ignoresCorrection(report, demand)) return shortfallOfOlderRelease(demand);
  if (!isExact(demand.mode)) return undefined;
  const lacks = lacksInWords(report.lacks);
  if (!isBeside) return lacks && `its copy ${lacks}`;
  return `it arrived as ${shownName(savedAs)}, because its own name is taken by something that you cannot update; ${OTHER_NAME}`;
}

/** Releases up to 0.5.0 take `share --to --keep-edits` for a plain offer. */
function ignoresCorrection({ isCorrecting }: Report, { mode, isPrivate }: DeliveryDemand): boolean {
  return mode === 'keep-edits' && !isPrivate && !isCorrecting;
}

function shortfallOfOlderRelease({ mode, isFolder, hasEarlier }: DeliveryDemand): string | undefined {
  const lacks = (option: string): string =>
    `its release cannot do ${option} for this, so any earlier copy there is unchanged; upgrade it`;
  if (mode === 'keep-edits') return hasEarlier ? lacks('--keep-edits') : undefined;
  if (mode === 'mirror' && (isFolder || !hasEarlier)) return `${NO_PLACE}; upgrade it`;
  return isExact(mode) ? lacks('--update') : undefined;
}
