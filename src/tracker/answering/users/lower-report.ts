import type { Report } from '../../base/log/reports.ts';
import { clientDigest } from '../../state/users/peer-ids.ts';
import { mix } from '../../swarms/state-hash.ts';
import type { Announce } from '../announce.ts';

/** Turns a report into the one that release 0.3.0 logs for the same announce. */
export function lowerToLevel3(report: Report, { addressWords }: Announce): void {
  report.client = clientDigest(report.peerId, report.tag);
  report.peerId = '';
  report.tag = 0;
  for (let word = report.isIpv6 ? 8 : 2; word >= 0; word--) report.tag = mix(report.tag, addressWords[word]);
}
