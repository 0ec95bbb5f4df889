import { createHash } from 'node:crypto';
import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { DEFAULT_GROUP, groupText } from '../../../bittorrent/tracker-service.ts';
import { MdnsSocket, type MdnsSocketOptions } from '../../../net/discovery/mdns-socket.ts';

const DOMAIN = '_swarmkeeper-peer._udp.local';

export interface MdnsSettings extends Omit<MdnsSocketOptions, 'domain'> {
  /** The cluster's multicast group. Peers with different groups do not hear each other, as they do not find each other's clusters. */
  readonly group: PeerEndpoint;
}

/** Opens the socket on which peers ask and answer each other. A running peer has one already: `Peer.mdns`. */
export function openMdns(settings: MdnsSettings): MdnsSocket {
  const group = groupText(settings.group);
  if (group === groupText(DEFAULT_GROUP)) return new MdnsSocket({ ...settings, domain: DOMAIN });
  const label = createHash('sha1').update(group).digest('hex').slice(0, 12);
  return new MdnsSocket({ ...settings, domain: `${label}.${DOMAIN}` });
}
