/**
 * Turns the counters that clients report into credit. A counter says how many bytes the client has transferred since it sent
 * `started`. So the tracker remembers the highest values of each client, its baseline, and credits only growth above them. A report
 * that is repeated, late, or sent once more by the other IP version then earns nothing.
 *
 * The difficulty is `started`. It begins a new run with low counters, but it can also be a late copy of the one that began the current
 * run. `followStart` decides which it is. README.md lists the cases that the protocol leaves undecidable.
 */

import { EVENT_COMPLETED, EVENT_STARTED, EVENT_STOPPED } from '../../bittorrent/bep15.ts';
import type { Report } from './private-operations.ts';

/** What the tracker remembers of one client of a user in a content. It outlives the peer. Times are seconds of cluster time. */
export interface Baseline {
  readonly client: number;
  /** The highest counters of this run. */
  uploaded: number;
  downloaded: number;
  /** Those of the run before, whose last report may still arrive again. Zero if there was none. */
  formerUploaded: number;
  formerDownloaded: number;
  /** Time of the last `started`, or of the first report. */
  startedAt: number;
  /** `time`, `until` and `address` of the last report that was not outdated. */
  seenAt: number;
  until: number;
  address: number;
  flags: number;
}

/** This run's `started` has arrived by IPv4, by IPv6. */
const STARTED_4 = 1;
const STARTED_6 = 2;
/** The client has sent `stopped`, and its counters have not grown since. */
const HAS_STOPPED = 4;
/** A `started` has arrived that may be a copy. The next report shows whether it began a new run. */
const MAY_HAVE_RESTARTED = 8;
/** The run before ended without `stopped`, which may still arrive. */
const FORMER_IS_OPEN = 16;
/** The last report was not `stopped`. */
const IS_PRESENT = 32;
/** The last report had nothing left to download. */
const IS_SEEDER = 64;
/** The completion of this download is counted. */
const IS_COUNTED = 128;

/** How long after a `started` a copy of it, or a report of the run before, is expected. */
export const LATE_SECONDS = 300;
/** Baselines of one user in one content. Beyond that, the one that has been silent longest is forgotten. */
export const MAX_BASELINES = 32;
/** How long the baseline of a client is kept after its `stopped`, and after any other report. */
const KEEP_STOPPED_SECONDS = 3_600;
const KEEP_SILENT_SECONDS = 30 * 86_400;

/** What a report has earned. */
export interface Credit {
  uploaded: number;
  downloaded: number;
  /** Since when the client has been seeding without a break; the time of the report if it has not. */
  seedingSince: number;
  completions: number;
}

/** Updates the baselines of a user in a content with a report, and returns its credit. The last baseline is the one used last. */
export function credit(baselines: Baseline[], report: Report): Credit {
  const earned: Credit = { uploaded: 0, downloaded: 0, seedingSince: report.time, completions: 0 };
  const at = baselines.findIndex(({ client }) => client === report.client);
  const baseline = at < 0 ? firstBaseline(report) : baselines.splice(at, 1)[0];
  while (baselines.length >= MAX_BASELINES || (baselines.length > 0 && isObsolete(baselines[0], report.time))) {
    baselines.shift();
  }
  baselines.push(baseline);

  if (report.event === EVENT_STARTED) {
    followStart(baseline, report);
  } else if (creditFormerRun(baseline, report, earned)) {
    return earned;
  } else if (baseline.flags & MAY_HAVE_RESTARTED && isBelow(report, baseline)) {
    restart(baseline, 0, 0);
  }
  creditCompletion(baseline, report, earned);
  earned.uploaded = Math.max(0, report.uploaded - baseline.uploaded);
  earned.downloaded = Math.max(0, report.downloaded - baseline.downloaded);
  const hasGrown = earned.uploaded > 0 || earned.downloaded > 0;
  // libtorrent subtracts pieces that turn out to be wrong, so one counter may fall while the other grows.
  if (!hasGrown && isBelow(report, baseline) && report.time - baseline.seenAt <= LATE_SECONDS) return earned;
  baseline.uploaded += earned.uploaded;
  baseline.downloaded += earned.downloaded;

  const wasSeeding = isPresent(baseline, report.time) && (baseline.flags & IS_SEEDER) !== 0;
  if (wasSeeding) earned.seedingSince = baseline.seenAt;
  baseline.flags &= ~(IS_PRESENT | IS_SEEDER);
  if (report.isSeeder) baseline.flags |= IS_SEEDER;
  if (report.event === EVENT_STOPPED) {
    baseline.flags |= HAS_STOPPED;
  } else {
    baseline.flags |= IS_PRESENT;
    if (hasGrown) baseline.flags &= ~(HAS_STOPPED | MAY_HAVE_RESTARTED);
  }
  baseline.seenAt = report.time;
  baseline.until = report.until;
  baseline.address = report.address;
  return earned;
}

/** Returns true if the client has neither stopped nor been silent for too long. */
export function isPresent({ flags, until }: Baseline, now: number): boolean {
  return (flags & IS_PRESENT) !== 0 && now <= until;
}

/** The first report earns no bytes: the client may come from another tracker, which has credited them. */
function firstBaseline({ client, uploaded, downloaded, time, until, address }: Report): Baseline {
  return {
    client,
    uploaded,
    downloaded,
    formerUploaded: 0,
    formerDownloaded: 0,
    startedAt: time,
    seenAt: time,
    until,
    address,
    flags: 0,
  };
}

function isObsolete({ flags, seenAt }: Baseline, now: number): boolean {
  return now - seenAt > (flags & IS_PRESENT ? KEEP_SILENT_SECONDS : KEEP_STOPPED_SECONDS);
}

function isBelow(report: Report, baseline: Baseline): boolean {
  return report.uploaded < baseline.uploaded || report.downloaded < baseline.downloaded;
}

/** Decides whether a `started` begins a new run. One whose counters have not fallen never does. */
function followStart(baseline: Baseline, report: Report): void {
  const family = report.isIpv6 ? STARTED_6 : STARTED_4;
  if (isBelow(report, baseline)) {
    const isRecent = report.time - baseline.startedAt <= LATE_SECONDS;
    const isOtherFamily = (baseline.flags & (STARTED_4 | STARTED_6)) === (family ^ (STARTED_4 | STARTED_6));
    if (baseline.flags & HAS_STOPPED || (!isRecent && !isOtherFamily)) {
      restart(baseline, report.uploaded, report.downloaded);
      if (!report.isSeeder) baseline.flags &= ~IS_COUNTED;
    } else if (!(isRecent && isOtherFamily) && report.uploaded === 0 && report.downloaded === 0) {
      baseline.flags |= MAY_HAVE_RESTARTED;
    }
  }
  baseline.flags |= family;
  baseline.startedAt = report.time;
}

function restart(baseline: Baseline, uploaded: number, downloaded: number): void {
  baseline.formerUploaded = baseline.uploaded;
  baseline.formerDownloaded = baseline.downloaded;
  baseline.uploaded = uploaded;
  baseline.downloaded = downloaded;
  baseline.flags = (baseline.flags & IS_COUNTED) | (baseline.flags & HAS_STOPPED ? 0 : FORMER_IS_OPEN);
}

/** Recognizes the last report of the run before, which `started` has overtaken. @returns true if this is one */
function creditFormerRun(baseline: Baseline, report: Report, earned: Credit): boolean {
  const uploaded = report.uploaded - baseline.formerUploaded;
  const downloaded = report.downloaded - baseline.formerDownloaded;
  const hadFormer = baseline.formerUploaded > 0 || baseline.formerDownloaded > 0;
  if (!hadFormer || uploaded < 0 || downloaded < 0 || report.time - baseline.startedAt > LATE_SECONDS) return false;
  if (uploaded === 0 && downloaded === 0) return true;
  const isIdle = baseline.uploaded === 0 && baseline.downloaded === 0;
  if (report.event !== EVENT_STOPPED || !(baseline.flags & FORMER_IS_OPEN) || !isIdle) return false;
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
  const wasLeeching = (baseline.flags & (IS_PRESENT | IS_SEEDER)) === IS_PRESENT;
  if (report.event !== EVENT_COMPLETED && !(wasLeeching && report.downloaded > baseline.downloaded)) return;
  baseline.flags |= IS_COUNTED;
  earned.completions = 1;
}

/** Five float64, four uint32 and the flags, little-endian. */
const PACKED_BYTES = 57;

export function packBaselines(baselines: readonly Baseline[]): Uint8Array {
  const bytes = Buffer.allocUnsafe(baselines.length * PACKED_BYTES);
  let at = 0;
  for (const baseline of baselines) {
    at = bytes.writeDoubleLE(baseline.client, at);
    at = bytes.writeDoubleLE(baseline.uploaded, at);
    at = bytes.writeDoubleLE(baseline.downloaded, at);
    at = bytes.writeDoubleLE(baseline.formerUploaded, at);
    at = bytes.writeDoubleLE(baseline.formerDownloaded, at);
    at = bytes.writeUint32LE(baseline.startedAt, at);
    at = bytes.writeUint32LE(baseline.seenAt, at);
    at = bytes.writeUint32LE(baseline.until, at);
    at = bytes.writeUint32LE(baseline.address, at);
    at = bytes.writeUint8(baseline.flags, at);
  }
  return bytes;
}

export function unpackBaselines(bytes: Uint8Array): Baseline[] {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const baselines: Baseline[] = [];
  for (let at = 0; at + PACKED_BYTES <= bytes.length; at += PACKED_BYTES) {
    baselines.push({
      client: view.getFloat64(at, true),
      uploaded: view.getFloat64(at + 8, true),
      downloaded: view.getFloat64(at + 16, true),
      formerUploaded: view.getFloat64(at + 24, true),
      formerDownloaded: view.getFloat64(at + 32, true),
      startedAt: view.getUint32(at + 40, true),
      seenAt: view.getUint32(at + 44, true),
      until: view.getUint32(at + 48, true),
      address: view.getUint32(at + 52, true),
      flags: view.getUint8(at + 56),
    });
  }
  return baselines;
}
