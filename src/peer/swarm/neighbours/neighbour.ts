import { encodeIntroduction, type Introduction, SK_NEIGHBOURS } from '../../../bittorrent/introductions.ts';
import type { Candidates } from '../connecting/candidates.ts';
import type { DownloadStatus } from '../download-status.ts';
import type { SpeedMeter } from '../exchange/speed-meter.ts';
import type { PeerNumber } from '../picking/active-piece.ts';
import type { PeerSession } from '../session/peer-session.ts';

/** The connections of a download, as the parts in this folder see them. */
export interface NeighboursOwner {
  readonly download: DownloadStatus;
  readonly sessions: ReadonlyMap<PeerNumber, PeerSession>;
  readonly candidates: Candidates;
  readonly downMeter: Pick<SpeedMeter, 'total'>;
  readonly needsSwarm: boolean;
}

export function takesIntroductions({ isNearby, extensions }: PeerSession): boolean {
  return isNearby && extensions.supports(SK_NEIGHBOURS);
}

/** Returns whether the peer says that it shares the content from its own files. */
export function isPublisher({ extensions }: PeerSession): boolean {
  return extensions.blobs?.status?.isOrigin === true;
}

/** Sends nothing if the peer lacks the extension. */
export function tell(session: PeerSession, type: Introduction['type'], named: readonly PeerSession[]): void {
  const peers = named.flatMap(({ endpoint }) => endpoint ?? []);
  session.extensions.send(SK_NEIGHBOURS, encodeIntroduction({ type, peers }));
}
