// The part of the rule that reports of all feature levels share. Every replica must get the same totals from a stored log,
// so a change here must not affect reports of level 3.

import { EVENT_COMPLETED, EVENT_STOPPED } from '../../../../bittorrent/bep15.ts';
import type { Report } from '../../../base/log/reports.ts';
import {
  type Baseline,
  FORMER_IS_OPEN,
  HAS_STOPPED,
  IS_COUNTED,
  IS_HYBRID,
  IS_RUNNING,
  IS_SEEDER,
  isBelow,
  isRunning,
  LATE_SECONDS,
  MAY_HAVE_RESTARTED,
} from '../../../state/users/baseline.ts';

/** What a report has earned. */
export class Credit {
  uploaded = 0;
  downloaded = 0;
  completions = 0;
  /** Since when the client has been seeding without a break; the time of the report if it has not. */
  seedingSince: number;
  /** Further seconds of seeding, in which cluster time stood still. */
  outageSeconds = 0;
  implausibleUpload = 0;
  implausibleDownload = 0;

  constructor({ time }: Report) {
    this.seedingSince = time;
  }
}

/** Credits what a report of the current run has above the baseline. @returns false if the report is outdated */
export function creditGrowth(baseline: Baseline, report: Report, earned: Credit): boolean {
  creditCompletion(baseline, report, earned);
  earned.uploaded = Math.max(0, report.uploaded - baseline.uploaded);
  earned.downloaded = Math.max(0, report.downloaded - baseline.downloaded);
  const hasGrown = earned.uploaded > 0 || earned.downloaded > 0;
  // libtorrent subtracts pieces that turn out to be wrong, so one counter may fall while the other grows.
  if (!hasGrown && isBelow(report, baseline) && report.time - baseline.seenAt <= LATE_SECONDS) return false;
  baseline.uploaded += earned.uploaded;
  baseline.downloaded += earned.downloaded;

  if (isSeeding(baseline, report.time)) earned.seedingSince = baseline.seenAt;
  baseline.flags &= ~(IS_RUNNING | IS_SEEDER);
  if (report.isSeeder) baseline.flags |= IS_SEEDER;
  if (report.event === EVENT_STOPPED) {
    baseline.flags |= HAS_STOPPED;
  } else {
    baseline.flags |= IS_RUNNING;
    if (hasGrown) baseline.flags &= ~(HAS_STOPPED | MAY_HAVE_RESTARTED);
  }
  baseline.seenAt = report.time;
  baseline.until = report.until;
  return true;
}

export function isSeeding(baseline: Baseline, now: number): boolean {
  return isRunning(baseline, now) && (baseline.flags & IS_SEEDER) !== 0;
}

/** Begins a new run with counters at zero. */
export function restart(baseline: Baseline): void {
  baseline.formerUploaded = baseline.uploaded;
  baseline.formerDownloaded = baseline.downloaded;
  baseline.uploaded = 0;
  baseline.downloaded = 0;
  baseline.flags = (baseline.flags & (IS_COUNTED | IS_HYBRID)) | (baseline.flags & HAS_STOPPED ? 0 : FORMER_IS_OPEN);
}

/** Recognizes the last report of the run before, which `started` has overtaken. @returns true if this is one */
export function creditFormerRun(baseline: Baseline, report: Report, earned: Credit): boolean {
  const uploaded = report.uploaded - baseline.formerUploaded;
  const downloaded = report.downloaded - baseline.formerDownloaded;
  const hadFormer = baseline.formerUploaded > 0 || baseline.formerDownloaded > 0;
  if (!hadFormer || uploaded < 0 || downloaded < 0 || report.time - baseline.startedAt > LATE_SECONDS) return false;
  if (uploaded === 0 && downloaded === 0) return true;
  const isIdle = baseline.uploaded === 0 && baseline.downloaded === 0;
  // Baselines of level 3 have no `left`.
  const isEarlier = report.left > baseline.left;
  if (report.event !== EVENT_STOPPED || !(baseline.flags & FORMER_IS_OPEN) || !(isIdle || isEarlier)) return false;
  earned.uploaded = uploaded;
  earned.downloaded = downloaded;
  baseline.formerUploaded = report.uploaded;
  baseline.formerDownloaded = report.downloaded;
  baseline.flags &= ~FORMER_IS_OPEN;
  return true;
}

/** Some clients stop or seed after a download without sending `completed`, so that counts too. */
function creditCompletion(baseline: Baseline, report: Report, earned: Credit): void {
  if (!report.isSeeder || baseline.flags & IS_COUNTED) return;
  const wasLeeching = (baseline.flags & (IS_RUNNING | IS_SEEDER)) === IS_RUNNING;
  if (report.event !== EVENT_COMPLETED && !(wasLeeching && report.downloaded > baseline.downloaded)) return;
  baseline.flags |= IS_COUNTED;
  earned.completions = 1;
}
