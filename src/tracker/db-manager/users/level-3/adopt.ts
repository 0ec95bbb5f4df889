import { PEER_ID_BYTES } from '../../../../bittorrent/bep15.ts';
import type { Report } from '../../../base/log/reports.ts';
import { type Baseline, CHANNELS, LATE_SECONDS } from '../../../state/users/baseline.ts';
import { clientDigest, wordAt } from '../../../state/users/peer-ids.ts';
import { mix } from '../../../swarms/state-hash.ts';

/**
 * Level 3 has a baseline for each `key` of a client. Removes all that belong to the peer ID of a report, and returns one that continues
 * where the latest of them ended. Returns undefined if there are none.
 */
export function adoptBaselines(baselines: Baseline[], report: Report): Baseline | undefined {
  const own = baselines.filter(({ peerId, client }) => peerId === '' && isDigestOf(report.peerId, client));
  for (const each of own) baselines.splice(baselines.indexOf(each), 1);
  const latest = own.pop();
  if (latest === undefined) return undefined;
  // With a `key` for each IP version, either baseline may be ahead.
  for (const twin of own) {
    if (!(twin.flags & CHANNELS) || twin.flags & latest.flags & CHANNELS) continue;
    if (Math.abs(twin.startedAt - latest.startedAt) > LATE_SECONDS) continue;
    latest.uploaded = Math.max(latest.uploaded, twin.uploaded);
    latest.downloaded = Math.max(latest.downloaded, twin.downloaded);
  }
  latest.client = report.client;
  latest.tag = 0;
  return latest;
}

/** The `key` may have changed since. It follows from the low 32 bits of the digest, and the other 21 bits then check the peer ID. */
function isDigestOf(peerId: string, digest: number): boolean {
  let key = digest | 0;
  for (let at = PEER_ID_BYTES - 2; at >= 0; at -= 2) key = unfold(key) ^ unfold(mix(0, wordAt(peerId, at)));
  return clientDigest(peerId, key) === digest;
}

/** Undoes the steps of `mix` that follow its exclusive or. 0xcccccccd is the inverse of 5. */
function unfold(mixed: number): number {
  const rotated = Math.imul(mixed - 0xe6546b64, 0xcccccccd);
  return (rotated >>> 13) | (rotated << 19);
}
