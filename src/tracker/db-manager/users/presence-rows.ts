import { readCompactPeers } from '../../../bittorrent/compact-peers.ts';
import { hexOfText } from '../../base/log/reports.ts';
import type { Pair, Presence, PresentClient } from '../../base/user-records.ts';
import { type Baseline, isListed, unpackBaselines } from '../../state/users/baseline.ts';

export interface PairRow extends Pair {
  readonly baselines: Uint8Array;
}

/** Converts a row of TOTALS. Its clients are in the order of their peer IDs. */
export function presenceOf({ user, sha1, baselines: packed }: PairRow): Presence {
  const baselines = unpackBaselines(packed);
  const clients = baselines.filter(isListed).map((baseline) => ({ user, sha1, ...clientOf(baseline) }));
  clients.sort((one, other) => (one.peerId < other.peerId ? -1 : 1));
  return { user, sha1, clients, lastAnnounceAt: Math.max(0, ...baselines.map(lastAnnounceOf)) || null };
}

function clientOf(baseline: Baseline): Omit<PresentClient, keyof Pair> {
  const { peerId, address4, address6, left, uploaded, downloaded, arrivedAt } = baseline;
  const addresses = [
    ...readCompactPeers(Buffer.from(address4, 'latin1'), 4),
    ...readCompactPeers(Buffer.from(address6, 'latin1'), 6),
  ];
  const times = { firstAnnounceAt: arrivedAt * 1000, lastAnnounceAt: lastAnnounceOf(baseline) };
  return { peerId: hexOfText(peerId), addresses, left, uploaded, downloaded, ...times };
}

function lastAnnounceOf({ unixTime, arrivedAt }: Baseline): number {
  return Math.max(unixTime, arrivedAt) * 1000;
}
