/**
 * Turns the counters that clients report into credit. A counter says how many bytes the client has transferred in its current run. So
 * the tracker remembers the highest values of each client, its baseline, and credits only growth above them. A report that is repeated,
 * late, or sent once more by another channel then earns nothing.
 */

import { EVENT_STARTED, EVENT_STOPPED } from '../../../../bittorrent/bep15.ts';
import type { Report } from '../../../base/log/reports.ts';
import {
  type Baseline,
  IS_HYBRID,
  IS_SEEDER,
  isListed,
  MAY_BE_COPY,
  putLast,
  unlist,
} from '../../../state/users/baseline.ts';
import { adoptBaselines } from '../level-3/adopt.ts';
import { firstBaseline, type Gap } from './first-report.ts';
import { Credit, creditFormerRun, creditGrowth, isSeeding } from './growth.ts';
import { ABSURD_COUNTER, ignoreJumps, keepPlausible } from './plausible-counters.ts';
import { followProgress, followStart } from './runs.ts';

/** Updates the baselines of a user in a content with a report, and returns its credit. May change the report. */
export function credit(baselines: Baseline[], report: Report, gap?: Gap): Credit {
  const earned = new Credit(report);
  const at = baselines.findIndex(({ client, peerId }) => client === report.client && peerId !== '');
  const known = at < 0 ? adoptBaselines(baselines, report) : baselines.splice(at, 1)[0];
  const baseline = known ?? firstBaseline(baselines, report, gap);
  const outage = outageBefore(report, baseline);
  putLast(baselines, baseline, report.time);
  follow(baseline, report);
  forgetAbsurd(baseline, report);

  keepPlausible(baseline, report, report.time - baseline.seenAt + outage, earned);
  if (report.event === EVENT_STARTED) {
    followStart(baseline, report, outage);
  } else {
    const mayBeLate = mayEndCopiedRun(baseline, report) || mayBeOfFormerRun(baseline, report);
    if (mayBeLate && creditFormerRun(baseline, report, earned)) return earned;
    followProgress(baseline, report, outage, known !== undefined && gap !== undefined && known.seenAt <= gap.from);
  }
  // The baseline may be that of a new run by now.
  ignoreJumps(baseline, report);
  const hasSeeded = isSeeding(baseline, report.time + outage);
  if (!creditGrowth(baseline, report, earned)) return earned;
  if (hasSeeded && outage > 0 && !baselines.some((other) => other !== baseline && seedsIn(report.term, other))) {
    earned.outageSeconds = outage;
  }
  baseline.left = report.left;
  baseline.unixTime = report.unixTime;
  baseline.term = report.term;
  return earned;
}

/** An absurd counter in a first report, or in a baseline of level 3, would keep the client from ever earning again. */
function forgetAbsurd(baseline: Baseline, report: Report): void {
  if (baseline.uploaded >= ABSURD_COUNTER) baseline.uploaded = report.uploaded;
  if (baseline.downloaded >= ABSURD_COUNTER) baseline.downloaded = report.downloaded;
}

/**
 * Returns for how many seconds cluster time has stood still since the client's last report. That happens only between two terms, so
 * changing a master's wall clock has no effect.
 */
function outageBefore(report: Report, { unixTime, term, seenAt }: Baseline): number {
  if (unixTime === 0 || term === report.term) return 0;
  const seconds = report.unixTime - unixTime - (report.time - seenAt);
  // Both clocks are rounded to seconds.
  return seconds > 1 ? seconds : 0;
}

/** While several clients of a user seed the same content, only the first one that reports after an outage earns it. */
function seedsIn(term: number, baseline: Baseline): boolean {
  return baseline.term === term && (baseline.flags & IS_SEEDER) !== 0;
}

/** A report of the run before shows no progress, and differs from the last one of this run. */
function mayBeOfFormerRun(baseline: Baseline, { uploaded, downloaded, left }: Report): boolean {
  const growth = downloaded - baseline.downloaded;
  const showsProgress = growth > 0 && baseline.left - left >= growth / 2;
  return !showsProgress && (uploaded !== baseline.uploaded || downloaded !== baseline.downloaded);
}

/** After a late copy of `started`, a late copy of `stopped` seems to show progress. */
function mayEndCopiedRun({ flags, uploaded, downloaded }: Baseline, { event }: Report): boolean {
  return (flags & MAY_BE_COPY) !== 0 && event === EVENT_STOPPED && uploaded + downloaded === 0;
}

/** Notes who and where the client is. As in the swarm, the last report decides that, even if its counters are outdated. */
function follow(baseline: Baseline, report: Report): void {
  baseline.peerId = report.peerId;
  if (report.secondHash !== '') baseline.flags |= IS_HYBRID;
  if (Number.isNaN(baseline.left)) baseline.left = report.left;
  if (report.event === EVENT_STOPPED) {
    unlist(baseline);
    return;
  }
  if (!isListed(baseline)) baseline.arrivedAt = report.unixTime;
  if (report.isIpv6) {
    baseline.address6 = report.address;
    baseline.until6 = report.until;
  } else {
    baseline.address4 = report.address;
    baseline.until4 = report.until;
  }
  if (baseline.until4 < report.time) baseline.address4 = '';
  if (baseline.until6 < report.time) baseline.address6 = '';
}
