// Elsewhere, a magnet link or torrent without trackers means "ask the DHT" (BEP 5), which this peer cannot do. It may
// also come from `share`, whose contents the cluster and the neighbours know. So it is tried, and if nobody has it, the
// user learns why.

import type { PeerContent } from '../../../peer/content/peer-content.ts';
import { TrackerError } from '../../../peer/discovery/trackers/tracker-error.ts';

const REMEDY = 'use a link or torrent with trackers, or give a peer with --peer';

/**
 * Explains why such a download finds no peer.
 * @param located resolves when a cluster or a neighbour answers
 * @throws {TrackerError} NO_TRACKER if nobody answers
 */
export async function explainMissingDht(
  content: PeerContent,
  located: Promise<void>,
  warn?: (message: string) => void,
): Promise<void> {
  const cause = `${content.name ?? content.sha1} names no tracker, and Swarmkeeper has no DHT`;
  await located.catch((error) => {
    if (error.code !== 'NO_TRACKER') throw error;
    const message = `${cause}: ${REMEDY}. If it is shared in your network: ${error.message}`;
    throw new TrackerError('NO_TRACKER', message, { cause: error });
  });
  const check = () => {
    if (content.stall?.code !== 'NO_PEERS' || content.download?.bytesDone || content.tiers.length > 0) return;
    forget();
    warn?.(`${cause}; waiting until somebody in your network shares it. Otherwise, ${REMEDY}`);
  };
  const forget = content.on(check);
  check();
}
