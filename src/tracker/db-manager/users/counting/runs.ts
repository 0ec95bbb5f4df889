/**
 * Decides whether a report belongs to the current run of its client, or begins a new one whose counters started at zero. A `started`
 * can mean either: it may be a late copy, its twin by another channel, or come from a client that has only moved. And a new run's first
 * report may arrive late, with any counters. state/users/README.md lists the cases that the protocol leaves undecidable.
 */

import type { Report } from '../../../base/log/reports.ts';
import {
  type Baseline,
  CHANNELS,
  channelOf,
  HAS_STOPPED,
  IS_COUNTED,
  IS_RUNNING,
  isBelow,
  LATE_SECONDS,
  MAY_BE_COPY,
  MAY_HAVE_RESTARTED,
} from '../../../state/users/baseline.ts';
import { mayOmitStarted } from '../../../state/users/peer-ids.ts';
import { mix } from '../../../swarms/state-hash.ts';
import { restart } from './growth.ts';

/** Reports that a client sent at about the same time may arrive in any order within this time. */
const REORDER_SECONDS = 10;
/** A client whose counters continue after `stopped` may add the bytes that were still on their way. */
const TRAILING_SHARE = 1 / 16;

/** Follows a `started`. @param outage seconds since the last report in which cluster time stood still */
export function followStart(baseline: Baseline, report: Report, outage: number): void {
  const run = runOfStart(baseline, report, outage);
  const isSameStart = digestOfNumbers(report) === baseline.startNumbers;
  if (!isSameStart) baseline.flags &= ~MAY_BE_COPY;
  if (run === 'unknown') baseline.flags |= MAY_HAVE_RESTARTED;
  if (run === 'new') {
    const mayBeCopy = isSameStart && (baseline.flags & HAS_STOPPED) !== 0;
    restart(baseline);
    if (mayBeCopy) baseline.flags |= MAY_BE_COPY;
    if (!report.isSeeder) baseline.flags &= ~IS_COUNTED;
  }
  if ((baseline.flags & CHANNELS) === 0) {
    baseline.tag = report.tag;
    baseline.startNumbers = digestOfNumbers(report);
    baseline.startChannel = channelOf(report);
  }
  baseline.flags |= channelOf(report);
  baseline.startedAt = report.time;
}

/**
 * Follows any other report. Its `started` may have been lost in a restore, or in an outage.
 * @param hasGap true if the cluster was restored since the last report
 */
export function followProgress(baseline: Baseline, report: Report, outage: number, hasGap: boolean): void {
  // A `key` that changes within a run is no sign of a new one.
  if (channelOf(report) === baseline.startChannel && report.tag !== baseline.tag) baseline.startChannel = 0;
  const mayHaveRestarted = (baseline.flags & MAY_HAVE_RESTARTED) !== 0;
  const mayLackStart = hasGap || (outage > REORDER_SECONDS && mayOmitStarted(report.peerId));
  if (mayHaveRestarted && (isBelow(report, baseline) || showsNewDownload(baseline, report))) restart(baseline);
  else if (mayLackStart && isNewRun(baseline, report)) restart(baseline);
}

/** Returns true if a report begins a new run, given that it cannot be late and that its `started` may be missing. */
export function isNewRun(baseline: Baseline, report: Report): boolean {
  if ((baseline.flags & (HAS_STOPPED | IS_RUNNING)) === HAS_STOPPED) return isNewAfterStop(baseline, report);
  return hasFallen(baseline, report) || showsNewDownload(baseline, report);
}

function runOfStart(baseline: Baseline, report: Report, outage: number): 'same' | 'new' | 'unknown' {
  const hasBytes = report.uploaded > 0 || report.downloaded > 0;
  if (hasBytes && digestOfNumbers(report) === baseline.startNumbers) return 'same';
  if (baseline.flags & HAS_STOPPED) return isNewAfterStop(baseline, report) ? 'new' : 'same';
  if (showsNewDownload(baseline, report)) return 'new';
  if (!hasFallen(baseline, report)) return 'same';

  const channel = channelOf(report);
  const isRecent = report.time - baseline.startedAt + outage <= LATE_SECONDS;
  const isTwin = (baseline.flags & CHANNELS) !== 0 && (baseline.flags & channel) === 0;
  if (isTwin) return isRecent || hasBytes ? 'same' : 'unknown';
  const hasNewKey = channel === baseline.startChannel && report.tag !== baseline.tag;
  const isOvertaken = report.term === baseline.term && report.time - baseline.seenAt <= REORDER_SECONDS;
  if (hasBytes) return isOvertaken && !hasNewKey ? 'unknown' : 'new';
  return isRecent && !hasNewKey ? 'unknown' : 'new';
}

/** Nearly all clients begin at zero after `stopped`. The others continue with about the same counters. */
function isNewAfterStop(baseline: Baseline, report: Report): boolean {
  if (isBelow(report, baseline) || showsNewDownload(baseline, report)) return true;
  if (baseline.downloaded > 0 && (report.left < baseline.left || report.downloaded === baseline.downloaded))
    return false;
  return (
    report.uploaded > baseline.uploaded * (1 + TRAILING_SHARE) ||
    report.downloaded > baseline.downloaded * (1 + TRAILING_SHARE)
  );
}

/** Returns true if `left` has fallen by about the whole of `downloaded`, and not just by its growth. */
function showsNewDownload(baseline: Baseline, report: Report): boolean {
  const gained = baseline.left - report.left;
  return baseline.downloaded > 0 && gained > 0 && gained > report.downloaded - baseline.downloaded / 2;
}

/** Within a run, `downloaded` may fall a little: libtorrent subtracts pieces that turn out to be wrong. */
function hasFallen(baseline: Baseline, report: Report): boolean {
  return report.uploaded < baseline.uploaded || report.downloaded < baseline.downloaded / 2;
}

function digestOfNumbers({ uploaded, downloaded, left }: Report): number {
  return mix(mix(mix(0, uploaded), downloaded), left);
}
