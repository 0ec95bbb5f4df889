import { writeCompactPeer } from '../../bittorrent/compact-peers.ts';
import { parseInfoHash } from '../../bittorrent/info-hash.ts';
import { parseIp } from '../../net/address.ts';
import type { ContentDetail, ContentPeer } from '../base/content-queries.ts';
import { ADDRESS_BYTES_6 } from '../base/log/operations.ts';
import { within } from '../db-manager/listing/within.ts';
import { SURVEY_MS } from '../threads/inspection/last-seen-survey.ts';
import type { ServeClient } from '../threads/serve/serve-client.ts';

/**
 * Returns when each peer of a page was last seen according to memory, in seconds of cluster time. The tables may lack these renewals.
 * The result is empty if the serve thread is busy for long, for example with a snapshot.
 */
export async function lastRenewals(serve: ServeClient, { sha1, peers }: ContentDetail): Promise<readonly number[]> {
  if (peers.length === 0) return [];
  const asking = serve.thread.call('lastSeen', parseInfoHash(sha1), peers.map(compactAddress));
  return (await within(2 * SURVEY_MS, asking)) ?? [];
}

function compactAddress({ host, port }: ContentPeer): Uint8Array {
  const bytes = new Uint8Array(ADDRESS_BYTES_6);
  return bytes.slice(0, writeCompactPeer(bytes, 0, parseIp(host) as Uint8Array, port));
}
