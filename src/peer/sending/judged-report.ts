// A machine reports what it has. The sender decides whether that is what its user asked for.

import { shownName } from '../../runtime/text/visible-text.ts';
import { lacksInWords } from '../base/lacks.ts';
import { type DeliveryMode, isExact } from './delivery-mode.ts';
import type { Report } from './offer-messages.ts';

export function judged(report: Report, mode: DeliveryMode): Report {
  const { state, reason, editsKept } = report;
  const shortfall = state === 'done' && isExact(mode) ? shortfallOf(report) : undefined;
  if (shortfall !== undefined) return { ...report, state: 'paused', reason: shortfall };
  if (state !== 'paused' || reason === undefined || !editsKept || mode !== 'plain') return report;
  return { ...report, reason: `${reason}; --keep-edits accepts edits, and --update keeps them under another name` };
}

function shortfallOf({ savedAs = '', isBeside, lacks }: Report): string | undefined {
  if (isBeside) {
    const why = 'its own name is taken by something that you cannot update';
    return `it arrived as ${shownName(savedAs)}, because ${why}; you can deliver it under another name`;
  }
  const words = lacksInWords(lacks);
  return words && `its copy ${words}`;
}
