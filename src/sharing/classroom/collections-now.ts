import type { LocalPeer } from '../items/local-peer.ts';
import type { PeerService } from '../items/service/peer-service.ts';
import { type Collections, collectionsOf } from './hand-ins.ts';

/**
 * Counts the hand-ins of a peer. It asks no machine.
 * @param asked the ID of a hand-out that may have neither a delivery nor an answer
 */
export function collectionsNow(peer: LocalPeer, service: PeerService, asked?: string): Collections {
  const { contents, deliveries } = peer;
  const { offers } = service;
  const ids = [asked, ...offers.map(({ answerTo }) => answerTo)].filter((id) => id !== undefined);
  const handOuts = deliveries.handOuts.all(ids);
  return collectionsOf({ machines: deliveries.remembered(), contents, offers, handOuts });
}
