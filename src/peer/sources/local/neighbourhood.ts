import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import type { MdnsSocket } from '../../../net/discovery/mdns-socket.ts';
import type { PeerTransport } from '../../transport/peer-transport.ts';
import type { AnnouncedContent, AnnounceEvents, Announcing } from '../announcement.ts';
import { LocalDiscovery } from './local-discovery.ts';
import { type NeighbourPlace, openMdns } from './open-mdns.ts';

export interface NeighbourhoodOptions extends NeighbourPlace {
  readonly transport: Pick<PeerTransport, 'admit'>;
}

/** All that a peer does in its own network without a tracker. */
export class Neighbourhood {
  readonly mdns: MdnsSocket;
  readonly #transport: NeighbourhoodOptions['transport'];
  readonly #otherClients: LocalDiscovery;

  constructor(options: NeighbourhoodOptions) {
    this.mdns = openMdns(options);
    this.#transport = options.transport;
    this.#otherClients = new LocalDiscovery(options);
  }

  announce(content: AnnouncedContent, events: AnnounceEvents): Announcing {
    return this.#otherClients.announce(content, events);
  }

  /**
   * Lets the peer that listens at this endpoint connect over uTP for the next 30 s, through a firewall on this machine that admits only
   * replies. If both peers do this, either can connect. Addresses outside this machine's own networks are ignored.
   */
  admit(endpoint: PeerEndpoint): void {
    if (this.mdns.reaches(endpoint.host)) this.#transport.admit?.(endpoint);
  }

  /** Call this when the machine has new addresses. */
  moved(): void {
    this.mdns.moved();
    this.#otherClients.moved();
  }

  /** Can be called twice. */
  close(): void {
    this.mdns.close();
    this.#otherClients.close();
  }
}
