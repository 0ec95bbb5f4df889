import type { TrackerReport } from '../../../peer/discovery/announcement.ts';
import { maskedUrl } from '../../../peer/discovery/trackers/masked-url.ts';
import { isTrackerUrl } from '../../../peer/discovery/trackers/tracker-address.ts';
import type { TrackerStatus } from '../../base/peer-control.ts';

const UNSUPPORTED = 'this is no valid address of a UDP, HTTP or HTTPS tracker';

/**
 * Returns the cluster, and then the trackers in the order of the torrent.
 * @param reports may lack trackers that were never asked
 */
export function trackerStatuses(
  tiers: readonly (readonly string[])[],
  reports: readonly TrackerReport[] = [],
): TrackerStatus[] {
  const cluster = reports.filter(({ isCluster }) => isCluster);
  if (tiers.length === 0) return cluster.map(statusOf);
  const byUrl = new Map(reports.filter(({ isCluster }) => !isCluster).map((report) => [report.url, report]));
  const own = Array.from(new Set(tiers.flat()), (url) => {
    const report = byUrl.get(url);
    if (report) return statusOf(report);
    const unused = statusOf({ url, isAsking: false, result: undefined, nextUnixMs: undefined });
    return isTrackerUrl(url) ? unused : { ...unused, state: 'failed' as const, message: UNSUPPORTED };
  });
  return [...cluster.map(statusOf), ...own];
}

function statusOf(report: TrackerReport): TrackerStatus {
  const { url, isCluster, result, nextUnixMs } = report;
  return {
    url: maskedUrl(url),
    ...(isCluster && { isCluster }),
    state: stateOf(report),
    message: result?.failure ?? result?.warning ?? null,
    peers: result?.peers ?? null,
    seeders: result?.seeders ?? null,
    leechers: result?.leechers ?? null,
    lastAnnounce: result?.unixMs ?? null,
    nextAnnounce: nextUnixMs ?? null,
  };
}

function stateOf({ isAsking, result, nextUnixMs }: TrackerReport): TrackerStatus['state'] {
  if (result?.failure !== undefined) return 'failed';
  const isInUse = isAsking || nextUnixMs !== undefined;
  if (!isInUse) return 'unused';
  return result ? 'working' : 'asking';
}
