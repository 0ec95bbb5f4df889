/**
 * Decides what the first report of a peer ID earns. An unknown client may come from another tracker, which has credited its bytes, so
 * usually it earns none. But programs take a new peer ID when they restart, and their first report may be late.
 */

import { EVENT_STARTED, EVENT_STOPPED } from '../../../../bittorrent/bep15.ts';
import type { Report } from '../../../base/log/reports.ts';
import { type Baseline, baselineAt, isListed } from '../../../state/users/baseline.ts';
import { changesPeerIdAtResume, isSameProgram } from '../../../state/users/peer-ids.ts';
import { mostBytesIn } from './plausible-counters.ts';
import { isNewRun } from './runs.ts';

/** The cluster was restored from a backup, and lacks the reports between these seconds of cluster time. */
export interface Gap {
  readonly from: number;
  readonly to: number;
}

/** The counters that are credited already, and the earliest time at which the client had them. */
type Origin = Pick<Baseline, 'uploaded' | 'downloaded' | 'seenAt'>;

/** @param others the user's other baselines in the content. One whose counters this report continues is raised. */
export function firstBaseline(others: readonly Baseline[], report: Report, gap: Gap | undefined): Baseline {
  const baseline = baselineAt(report);
  baseline.tag = report.tag;
  if (report.uploaded === 0 && report.downloaded === 0) return baseline;
  const origin = originInProcess(others, report, gap) ?? originAtZero(others, report, gap);
  if (origin === undefined) return baseline;
  const growth = Math.max(report.uploaded - origin.uploaded, report.downloaded - origin.downloaded);
  return growth <= mostBytesIn(report.time - origin.seenAt) ? Object.assign(baseline, origin) : baseline;
}

/** If a `stopped` of Transmission has failed, its counters continue under the next peer ID. */
function originInProcess(others: readonly Baseline[], report: Report, gap: Gap | undefined): Origin | undefined {
  if (!changesPeerIdAtResume(report.peerId)) return undefined;
  const before = others.findLast(({ peerId, tag }) => tag === report.tag && isSameProgram(peerId, report.peerId));
  if (before === undefined) return undefined;
  const { uploaded, downloaded, seenAt } = before;
  // A restore has probably lost a `stopped` that did succeed.
  if (gap !== undefined && seenAt <= gap.from && report.event !== EVENT_STOPPED) return zeroAt(seenAt);
  if (isNewRun(before, report)) return zeroAt(seenAt);
  // The failed `stopped` may still arrive.
  before.uploaded = Math.max(uploaded, report.uploaded);
  before.downloaded = Math.max(downloaded, report.downloaded);
  return { uploaded, downloaded, seenAt };
}

/** Recognizes a client that has had no other tracker since it started. */
function originAtZero(others: readonly Baseline[], report: Report, gap: Gap | undefined): Origin | undefined {
  const twoIntervals = report.until - report.time;
  // A client that was running at the restore reports within two intervals.
  if (gap !== undefined && report.time - gap.to <= twoIntervals) return zeroAt(gap.from);
  const before = others.findLast(({ peerId }) => isSameProgram(peerId, report.peerId));
  if (before === undefined || !hasGivenWay(before, report)) return undefined;
  const resumesDownload =
    report.event === EVENT_STARTED && report.downloaded > 0 && before.left - report.left >= report.downloaded / 2;
  const hasMissedTracker = report.term !== before.term && report.time - before.seenAt <= twoIntervals;
  return resumesDownload || hasMissedTracker ? zeroAt(before.seenAt) : undefined;
}

/** Returns true if a client has left, or the report comes from its address and port. */
function hasGivenWay(before: Baseline, { address }: Report): boolean {
  return !isListed(before) || address === before.address4 || address === before.address6;
}

function zeroAt(seenAt: number): Origin {
  return { uploaded: 0, downloaded: 0, seenAt };
}
