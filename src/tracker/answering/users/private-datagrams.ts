import {
  ANNOUNCE_DOWNLOADED,
  ANNOUNCE_KEY,
  ANNOUNCE_OPTIONS,
  ANNOUNCE_PEER_ID,
  ANNOUNCE_UPLOADED,
  PEER_ID_BYTES,
} from '../../../bittorrent/bep15.ts';
import { readUrlData } from '../../../bittorrent/bep41.ts';
import type { DatagramSlots } from '../../../net/udp/datagram-slots.ts';
import type { Announce } from '../announce.ts';
import { REFUSED, type Verdict } from '../peer-info-sender.ts';
import { passkeyInQuery } from './passkeys.ts';
import type { PrivateGate } from './private-gate.ts';

/** BEP 41 gives only announces a URL. */
export const SCRAPE_NEEDS_HTTP = 'this tracker is private; scrape by HTTP with your passkey';

/**
 * Passes a UDP announce to the gate, with the passkey from its URL (BEP 41).
 * @param announce has the fields that an open tracker reads
 */
export function receiveDatagram(
  gate: PrivateGate,
  announce: Announce,
  { bytes, view, stride, lengths }: DatagramSlots,
  slot: number,
  now: number,
): Verdict {
  const at = slot * stride;
  const url = readUrlData(bytes, at + ANNOUNCE_OPTIONS, at + lengths[slot]) ?? '';
  const user = gate.identify(passkeyInQuery(gate.parseTarget(url)?.query ?? ''));
  if (user === undefined) return REFUSED;
  announce.peerId.set(bytes.subarray(at + ANNOUNCE_PEER_ID, at + ANNOUNCE_PEER_ID + PEER_ID_BYTES));
  const uploaded = counterAt(view, at + ANNOUNCE_UPLOADED);
  const downloaded = counterAt(view, at + ANNOUNCE_DOWNLOADED);
  return gate.receive(user, announce, { uploaded, downloaded, key: view.getInt32(at + ANNOUNCE_KEY) }, now);
}

/** As by HTTP, a negative number counts as zero. */
function counterAt(view: DataView, at: number): number {
  const high = view.getInt32(at);
  return high < 0 ? 0 : Math.min(high * 2 ** 32 + view.getUint32(at + 4), Number.MAX_SAFE_INTEGER);
}
