import { PEER_ID_BYTES } from '../../../bittorrent/bep15.ts';
import { ADDRESS_BYTES_4, ADDRESS_BYTES_6 } from '../../base/log/operations.ts';
import { putText, type Report } from '../../base/log/reports.ts';

/** What the tracker remembers of one client of a user in a content. It outlives the peer. Times are seconds of cluster time. */
export class Baseline {
  client = 0;
  /** The highest counters of this run. */
  uploaded = 0;
  downloaded = 0;
  /** Those of the run before, whose last report may still arrive again. Zero if there was none. */
  formerUploaded = 0;
  formerDownloaded = 0;
  /** Time of the last `started`, or of the first report. */
  startedAt = 0;
  /** `time` and `until` of the last report that was not outdated. */
  seenAt = 0;
  until = 0;
  /** `tag` of this run's first `started`, or of the first report. At level 3, of the last report that was not outdated. */
  tag = 0;
  flags = 0;

  /** Empty at level 3, whose baselines lack the following fields too. */
  peerId = '';
  /** `left`, `unixTime` and `term` of the last report that was not outdated. */
  left = Number.NaN;
  unixTime = 0;
  term = 0;
  /** A digest of the numbers in this run's first `started`, and its channel as long as that keeps its `key`. */
  startNumbers = 0;
  startChannel = 0;
  /** `unixTime` of the report with which the client became present. */
  arrivedAt = 0;
  /** Where it is present, in compact form, and until when. Empty if it is not. */
  address4 = '';
  until4 = 0;
  address6 = '';
  until6 = 0;
  /** A counter that has grown too fast to be true, or 0. */
  jumpedUploaded = 0;
  jumpedDownloaded = 0;
}

// A client has up to four channels for its reports: two IP versions, and two info-hashes of a hybrid torrent.
/** This run's `started` has arrived by this channel. */
const STARTED_4 = 1;
const STARTED_6 = 2;
const SECOND_HASH_SHIFT = 8;
const CHANNELS_OF_SECOND_HASH = (STARTED_4 | STARTED_6) << SECOND_HASH_SHIFT;
export const CHANNELS = STARTED_4 | STARTED_6 | CHANNELS_OF_SECOND_HASH;
/** The client has sent `stopped`, and its counters have not grown since. */
export const HAS_STOPPED = 4;
/** A `started` has arrived that may be a copy. The next report shows whether it began a new run. */
export const MAY_HAVE_RESTARTED = 8;
/** The run before ended without `stopped`, which may still arrive. */
export const FORMER_IS_OPEN = 16;
/** The last report was not `stopped`. */
export const IS_RUNNING = 32;
/** The last report had nothing left to download. */
export const IS_SEEDER = 64;
/** The completion of this download is counted. */
export const IS_COUNTED = 128;
/** The client has reported by a second hash. */
export const IS_HYBRID = 1 << 10;
/** This run began with the same `started` as the one before, which had stopped. So it may be a copy of that run. */
export const MAY_BE_COPY = 1 << 14;
// These say which fields are stored.
const HAS_ADDRESS_4 = 1 << 11;
const HAS_ADDRESS_6 = 1 << 12;
const HAS_JUMPED = 1 << 13;

/** How long after a `started` a copy of it, or a report of the run before, is expected. */
export const LATE_SECONDS = 300;
/** Baselines of one user in one content. Beyond that, the one that has been silent longest is forgotten. */
export const MAX_BASELINES = 32;
/** How long the baseline of a client is kept after its `stopped`, and after any other report. */
const KEEP_STOPPED_SECONDS = 3_600;
const KEEP_SILENT_SECONDS = 30 * 86_400;

/** Returns a baseline by which this report earns no bytes. */
export function baselineAt({ client, uploaded, downloaded, time, until }: Report): Baseline {
  const baseline = new Baseline();
  baseline.client = client;
  baseline.uploaded = uploaded;
  baseline.downloaded = downloaded;
  baseline.startedAt = time;
  baseline.seenAt = time;
  baseline.until = until;
  return baseline;
}

/** Appends the baseline that is used now, and forgets old ones of clients that are not listed. */
export function putLast(baselines: Baseline[], baseline: Baseline, now: number): void {
  while (baselines.length > 0) {
    const oldest = baselines.findIndex((each) => !isListed(each));
    if (baselines.length < MAX_BASELINES && (oldest < 0 || !isObsolete(baselines[oldest], now))) break;
    baselines.splice(Math.max(0, oldest), 1);
  }
  baselines.push(baseline);
}

export function channelOf({ isIpv6, secondHash }: Report): number {
  return (isIpv6 ? STARTED_6 : STARTED_4) << (secondHash === '' ? 0 : SECOND_HASH_SHIFT);
}

/** Returns true if the client has neither stopped nor been silent for too long. */
export function isRunning({ flags, until }: Baseline, now: number): boolean {
  return (flags & IS_RUNNING) !== 0 && now <= until;
}

/** Returns true if the client is in the list of those that are present. */
export function isListed({ address4, address6 }: Baseline): boolean {
  return address4 !== '' || address6 !== '';
}

export function unlist(baseline: Baseline): void {
  baseline.address4 = '';
  baseline.address6 = '';
}

export function isBelow(report: Report, baseline: Baseline): boolean {
  return report.uploaded < baseline.uploaded || report.downloaded < baseline.downloaded;
}

function isObsolete({ flags, seenAt }: Baseline, now: number): boolean {
  return now - seenAt > (flags & IS_RUNNING ? KEEP_SILENT_SECONDS : KEEP_STOPPED_SECONDS);
}

/** Offsets of the fields, which are little-endian. A baseline of level 3 ends at PEER_ID. Others store `-1 - client`. */
const [UPLOADED, DOWNLOADED, FORMER_UPLOADED, FORMER_DOWNLOADED] = [8, 16, 24, 32];
const [STARTED_AT, SEEN_AT, UNTIL, TAG, LOW_FLAGS, PEER_ID] = [40, 44, 48, 52, 56, 57];
const [HIGH_FLAGS, LEFT, UNIX_TIME, TERM, START_NUMBERS, START_CHANNEL, ARRIVED_AT] = [77, 78, 86, 90, 92, 96, 98];
/** Then come, if flags say so: `until4` 4 and `address4`; `until6` 4 and `address6`; both jumped counters 16. */
const OPTIONAL = 102;

const scratch = Buffer.alloc(MAX_BASELINES * (OPTIONAL + 4 + ADDRESS_BYTES_4 + 4 + ADDRESS_BYTES_6 + 16));
const view = new DataView(scratch.buffer, scratch.byteOffset, scratch.length);

/** The result is valid until baselines are packed or unpacked again. */
export function packBaselines(baselines: readonly Baseline[]): Uint8Array {
  let at = 0;
  for (const baseline of baselines) at = pack(baseline, at);
  return new Uint8Array(scratch.buffer, scratch.byteOffset, at);
}

export function unpackBaselines(bytes: Uint8Array): Baseline[] {
  scratch.set(bytes);
  const baselines: Baseline[] = [];
  for (let at = 0; at < bytes.length;) {
    const baseline = new Baseline();
    at = unpack(baseline, at);
    baselines.push(baseline);
  }
  return baselines;
}

function pack(baseline: Baseline, start: number): number {
  const { client, peerId, address4, address6, jumpedUploaded, jumpedDownloaded } = baseline;
  view.setFloat64(start, peerId === '' ? client : -1 - client, true);
  view.setFloat64(start + UPLOADED, baseline.uploaded, true);
  view.setFloat64(start + DOWNLOADED, baseline.downloaded, true);
  view.setFloat64(start + FORMER_UPLOADED, baseline.formerUploaded, true);
  view.setFloat64(start + FORMER_DOWNLOADED, baseline.formerDownloaded, true);
  view.setUint32(start + STARTED_AT, baseline.startedAt, true);
  view.setUint32(start + SEEN_AT, baseline.seenAt, true);
  view.setUint32(start + UNTIL, baseline.until, true);
  view.setInt32(start + TAG, baseline.tag, true);
  scratch[start + LOW_FLAGS] = baseline.flags;
  if (peerId === '') return start + PEER_ID;
  putText(scratch, start + PEER_ID, peerId);
  view.setFloat64(start + LEFT, baseline.left, true);
  view.setUint32(start + UNIX_TIME, baseline.unixTime, true);
  view.setUint16(start + TERM, baseline.term, true);
  view.setInt32(start + START_NUMBERS, baseline.startNumbers, true);
  view.setUint16(start + START_CHANNEL, baseline.startChannel, true);
  view.setUint32(start + ARRIVED_AT, baseline.arrivedAt, true);
  let { flags } = baseline;
  let at = start + OPTIONAL;
  if (address4 !== '') {
    flags |= HAS_ADDRESS_4;
    view.setUint32(at, baseline.until4, true);
    at = putText(scratch, at + 4, address4);
  }
  if (address6 !== '') {
    flags |= HAS_ADDRESS_6;
    view.setUint32(at, baseline.until6, true);
    at = putText(scratch, at + 4, address6);
  }
  if (jumpedUploaded > 0 || jumpedDownloaded > 0) {
    flags |= HAS_JUMPED;
    at = scratch.writeDoubleLE(jumpedDownloaded, scratch.writeDoubleLE(jumpedUploaded, at));
  }
  scratch[start + HIGH_FLAGS] = flags >> 8;
  return at;
}

function unpack(baseline: Baseline, start: number): number {
  const client = view.getFloat64(start, true);
  baseline.client = client < 0 ? -1 - client : client;
  baseline.uploaded = view.getFloat64(start + UPLOADED, true);
  baseline.downloaded = view.getFloat64(start + DOWNLOADED, true);
  baseline.formerUploaded = view.getFloat64(start + FORMER_UPLOADED, true);
  baseline.formerDownloaded = view.getFloat64(start + FORMER_DOWNLOADED, true);
  baseline.startedAt = view.getUint32(start + STARTED_AT, true);
  baseline.seenAt = view.getUint32(start + SEEN_AT, true);
  baseline.until = view.getUint32(start + UNTIL, true);
  baseline.tag = view.getInt32(start + TAG, true);
  baseline.flags = scratch[start + LOW_FLAGS];
  if (client >= 0) return start + PEER_ID;
  const high = scratch[start + HIGH_FLAGS] << 8;
  baseline.flags |= high & ~(HAS_ADDRESS_4 | HAS_ADDRESS_6 | HAS_JUMPED);
  baseline.peerId = scratch.toString('latin1', start + PEER_ID, start + PEER_ID + PEER_ID_BYTES);
  baseline.left = view.getFloat64(start + LEFT, true);
  baseline.unixTime = view.getUint32(start + UNIX_TIME, true);
  baseline.term = view.getUint16(start + TERM, true);
  baseline.startNumbers = view.getInt32(start + START_NUMBERS, true);
  baseline.startChannel = view.getUint16(start + START_CHANNEL, true);
  baseline.arrivedAt = view.getUint32(start + ARRIVED_AT, true);
  let at = start + OPTIONAL;
  if (high & HAS_ADDRESS_4) {
    baseline.until4 = view.getUint32(at, true);
    at += 4 + ADDRESS_BYTES_4;
    baseline.address4 = scratch.toString('latin1', at - ADDRESS_BYTES_4, at);
  }
  if (high & HAS_ADDRESS_6) {
    baseline.until6 = view.getUint32(at, true);
    at += 4 + ADDRESS_BYTES_6;
    baseline.address6 = scratch.toString('latin1', at - ADDRESS_BYTES_6, at);
  }
  if (high & HAS_JUMPED) {
    baseline.jumpedUploaded = view.getFloat64(at, true);
    baseline.jumpedDownloaded = view.getFloat64(at + 8, true);
    at += 16;
  }
  return at;
}
