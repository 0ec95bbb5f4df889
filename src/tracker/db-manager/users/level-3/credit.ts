// How reports of feature level 3 earn credit. Some replicas may have applied them long ago, so these results must never change.

import { EVENT_STARTED } from '../../../../bittorrent/bep15.ts';
import type { Report } from '../../../base/log/reports.ts';
import {
  type Baseline,
  baselineAt,
  CHANNELS,
  channelOf,
  HAS_STOPPED,
  IS_COUNTED,
  isBelow,
  LATE_SECONDS,
  MAY_HAVE_RESTARTED,
  putLast,
} from '../../../state/users/baseline.ts';
import { Credit, creditFormerRun, creditGrowth, restart } from '../counting/growth.ts';

/** Updates the baselines of a user in a content with a report of level 3, and returns its credit. */
export function creditAtLevel3(baselines: Baseline[], report: Report): Credit {
  const earned = new Credit(report);
  const at = baselines.findIndex(({ client }) => client === report.client);
  const baseline = at < 0 ? baselineAt(report) : baselines.splice(at, 1)[0];
  putLast(baselines, baseline, report.time);
  if (report.event === EVENT_STARTED) followStart(baseline, report);
  else if (creditFormerRun(baseline, report, earned)) return earned;
  else if (baseline.flags & MAY_HAVE_RESTARTED && isBelow(report, baseline)) restart(baseline);
  if (creditGrowth(baseline, report, earned)) baseline.tag = report.tag;
  return earned;
}

function followStart(baseline: Baseline, report: Report): void {
  const channel = channelOf(report);
  if (isBelow(report, baseline)) {
    const isRecent = report.time - baseline.startedAt <= LATE_SECONDS;
    const isOtherFamily = (baseline.flags & CHANNELS) !== 0 && (baseline.flags & channel) === 0;
    if (baseline.flags & HAS_STOPPED || (!isRecent && !isOtherFamily)) {
      restart(baseline);
      baseline.uploaded = report.uploaded;
      baseline.downloaded = report.downloaded;
      if (!report.isSeeder) baseline.flags &= ~IS_COUNTED;
    } else if (!(isRecent && isOtherFamily) && report.uploaded === 0 && report.downloaded === 0) {
      baseline.flags |= MAY_HAVE_RESTARTED;
    }
  }
  baseline.flags |= channel;
  baseline.startedAt = report.time;
}
