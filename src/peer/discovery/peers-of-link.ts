import { isIP } from 'node:net';
import type { PeerEndpoint } from '../../bittorrent/magnet.ts';
import { Scope } from '../../runtime/scope.ts';
import { mayTellOf } from '../base/named-by-strangers.ts';
import { SYSTEM_NETWORK } from './network/machine-network.ts';
import { addressesOf, type LookUp } from './trackers/tracker-address.ts';
import { ignoreTrackerError } from './trackers/tracker-error.ts';

/** Maximum number of host names to look up for one link. Further ones are ignored. */
export const MAX_NAMES = 10;
/** The download waits no longer than this for the look-ups. */
export const NAMES_MS = 3_000;

export interface PeersOfLink {
  /** Peers by IP address, because a second look-up of a name could return another one. */
  readonly peers: readonly PeerEndpoint[];
  /** Peers on this machine or in a private network. The author of a link must not make us connect there. */
  readonly refused: readonly PeerEndpoint[];
}

/** Looks up the peers in a magnet link, and separates those that must not be contacted. Ignores unknown names. */
export async function peersOfLink(
  named: readonly PeerEndpoint[],
  lookUp: LookUp = SYSTEM_NETWORK.lookUp,
  parent = Scope.root(),
): Promise<PeersOfLink> {
  const peers: PeerEndpoint[] = [];
  const refused: PeerEndpoint[] = [];
  const scope = parent.child();
  const { signal } = scope;
  scope.after(NAMES_MS, () => void scope.close());
  const names = new Set(named.map(({ host }) => host).filter((host) => isIP(host) === 0));
  const wanted = new Set([...names].slice(0, MAX_NAMES));
  await Promise.all(
    named.map(async (peer) => {
      if (names.has(peer.host) && !wanted.has(peer.host)) return;
      const addresses = await addressesOf(peer.host, signal, lookUp, scope.clock).catch(ignoreTrackerError);
      if (!addresses) return;
      const found = addresses.map(({ address }) => ({ host: address, port: peer.port }));
      const allowed = found.filter((each) => mayTellOf(each, undefined));
      peers.push(...allowed);
      if (allowed.length < found.length) refused.push(peer);
    }),
  ).finally(() => scope.close());
  return { peers, refused };
}
