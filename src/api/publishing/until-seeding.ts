import { setTimeout as sleep } from 'node:timers/promises';
import { Backoff } from '../../runtime/backoff.ts';
import { CodedError } from '../../runtime/coded-error.ts';
import type { ContentStatus, PeerControl, TrackerStatus } from '../../sharing/base/peer-control.ts';
import type { CatalogueClient } from './catalogue-client.ts';

/** Enough for a failover, and to give up on a machine without power. */
const ANNOUNCE_MS = 45_000;
const POLL_DELAYS = { firstMs: 20, longestMs: 500 };

export interface Seeding {
  readonly client: CatalogueClient;
  readonly peer: PeerControl;
  readonly sha1: string;
  /** An announce before this Unix time proves nothing, because the cluster may have dropped the peer since. */
  readonly sinceMs: number;
  readonly signal: AbortSignal | undefined;
}

/**
 * Waits until the cluster lists the peer as a seeder of a published torrent. An allow-list has refused its first announce,
 * which came before the publication, so it may have to announce again.
 * @throws {CodedError} NOT_SEEDING; the reason of the signal
 */
export async function untilSeeding({ client, peer, sha1, sinceMs, signal }: Seeding): Promise<void> {
  const isAccepted = ({ state, lastAnnounce }: TrackerStatus) => state === 'working' && (lastAnnounce ?? 0) >= sinceMs;
  const endMs = performance.now() + ANNOUNCE_MS;
  const delays = new Backoff(POLL_DELAYS);
  let hasAnnouncedAgain = false;
  for (;;) {
    const status = await peer.status(sha1);
    const { state, trackers = [] } = status;
    if (state === 'seeding' && trackers.some(isAccepted) && (await client.torrent(sha1)).seeders > 0) return;
    if (performance.now() > endMs) throw notSeeding(status);
    if (!hasAnnouncedAgain && (state === 'paused' || trackers.some(hasAnswered))) {
      hasAnnouncedAgain = true;
      await peer.pause(sha1);
      await peer.resume(sha1);
    }
    await sleep(delays.next(), undefined, { signal });
  }
}

function hasAnswered({ state }: TrackerStatus): boolean {
  return state === 'working' || state === 'failed';
}

function notSeeding({ reason, trackerError, trackerWarning }: ContentStatus): CodedError {
  const why = reason ?? trackerError ?? trackerWarning ?? 'no instance has answered its announces';
  return new CodedError('NOT_SEEDING', `it is published, but the cluster does not list your peer as a seeder: ${why}`);
}
