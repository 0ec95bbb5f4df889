// A machine reports what it has. The sender decides whether that is what its user asked for.

import { shownName } from '../../runtime/text/visible-text.ts';
import { type DeliveryMode, isExact } from './delivery-mode.ts';
import type { Report } from './offer-messages.ts';

export function judged(report: Report, mode: DeliveryMode): Report {
  const { state, reason, editsKept, savedAs = '', isBeside } = report;
  if (state === 'done' && isBeside && isExact(mode)) {
    const why = 'its own name is taken by something that you cannot update';
    const advice = 'you can deliver it under another name';
    return { ...report, state: 'paused', reason: `it arrived as ${shownName(savedAs)}, because ${why}; ${advice}` };
  }
  if (state !== 'paused' || reason === undefined || !editsKept || mode !== 'plain') return report;
  return { ...report, reason: `${reason}; --keep-edits accepts edits, and --update keeps them under another name` };
}
