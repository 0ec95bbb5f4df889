import type { Report } from '../../../base/log/reports.ts';
import type { Baseline } from '../../../state/users/baseline.ts';
import type { Credit } from './growth.ts';

/** 100 Gbit/s. */
const MAX_BYTES_PER_SECOND = 12.5e9;
/** An announce may have waited this long on its way, so that the next one follows it closely. */
const DELAY_SECONDS = 60;
/** A pebibyte in one run. Counters that have run below zero are above this. */
export const ABSURD_COUNTER = 2 ** 50;

/** Returns the most bytes that a client can transfer between two announces. */
export function mostBytesIn(seconds: number): number {
  return (seconds + DELAY_SECONDS) * MAX_BYTES_PER_SECOND;
}

/**
 * Replaces each counter of a report that has grown too fast by that of the baseline. If the next report continues from the high value,
 * the baseline moves there, so that only the jump is lost.
 * @param seconds since the last report
 */
export function keepPlausible(baseline: Baseline, report: Report, seconds: number, earned: Credit): void {
  const most = mostBytesIn(seconds);
  if (continuesJump(report.uploaded, baseline.jumpedUploaded, most)) baseline.uploaded = baseline.jumpedUploaded;
  if (continuesJump(report.downloaded, baseline.jumpedDownloaded, most))
    baseline.downloaded = baseline.jumpedDownloaded;
  const jumpedUploaded = jumpOf(report.uploaded, baseline.uploaded, baseline.jumpedUploaded, most);
  const jumpedDownloaded = jumpOf(report.downloaded, baseline.downloaded, baseline.jumpedDownloaded, most);
  earned.implausibleUpload = Math.max(0, jumpedUploaded - (baseline.jumpedUploaded || baseline.uploaded));
  earned.implausibleDownload = Math.max(0, jumpedDownloaded - (baseline.jumpedDownloaded || baseline.downloaded));
  baseline.jumpedUploaded = jumpedUploaded;
  baseline.jumpedDownloaded = jumpedDownloaded;
  ignoreJumps(baseline, report);
}

export function ignoreJumps(baseline: Baseline, report: Report): void {
  if (baseline.jumpedUploaded > 0) report.uploaded = baseline.uploaded;
  if (baseline.jumpedDownloaded > 0) report.downloaded = baseline.downloaded;
}

/** A copy of the report with the jump is no continuation: the client may still return to its true counter. */
function continuesJump(counter: number, jumped: number, most: number): boolean {
  return jumped > 0 && counter > jumped && counter - jumped <= most && counter < ABSURD_COUNTER;
}

/** Returns the counter if it cannot be true, and otherwise 0. One that has jumped does not become true by waiting. */
function jumpOf(counter: number, before: number, jumped: number, most: number): number {
  return counter >= ABSURD_COUNTER || counter - before > most || counter === jumped ? counter : 0;
}
