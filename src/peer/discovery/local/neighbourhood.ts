import { formatInfoHash } from '../../../bittorrent/info-hash.ts';
import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import type { Scope } from '../../../runtime/scope.ts';
import type { PeerTransport } from '../../base/transport/peer-transport.ts';
import type { AnnouncedContent, AnnounceEvents, Announcing } from '../announcement.ts';
import type { Network } from '../network/network.ts';
import type { Blockage } from './blockage.ts';
import { FirewallCheck } from './firewall-check.ts';
import { listNearby, type NearbyList, serveList } from './lists.ts';
import { LocalDiscovery } from './local-discovery.ts';
import { Meetings } from './meetings.ts';
import { Names } from './names.ts';
import { learnName, type OwnContent, OwnContents } from './own-contents.ts';
import { Roster } from './roster.ts';
import { SharedSearch } from './shared-search.ts';

export interface NeighbourhoodOptions {
  readonly network: Network;
  readonly transport: PeerTransport;
  /** For tests: the groups of BEP 14. */
  readonly groups?: readonly PeerEndpoint[];
  readonly onBlockage: (blockage: Blockage) => void;
}

/** All that a peer does in its own network without a tracker. */
export class Neighbourhood {
  readonly names: Names;
  readonly sharedSearch: SharedSearch;
  /** Close it last: a peer that has left it must not answer any more. */
  readonly roster: Roster;
  readonly #options: NeighbourhoodOptions;
  readonly #scope: Scope;
  readonly #own = new OwnContents();
  readonly #meetings: Meetings;
  readonly #check: FirewallCheck;
  readonly #otherClients: LocalDiscovery;

  constructor(options: NeighbourhoodOptions) {
    const { network, transport, onBlockage: report } = options;
    const { mdns, isOwnAddress } = network;
    const machine = () => network.name;
    const own = this.#own;
    const scope = network.scope.child();
    this.#scope = scope;
    this.#options = options;
    this.roster = new Roster(mdns);
    network.onMoved(() => this.roster.begin());
    this.sharedSearch = new SharedSearch(mdns, this.roster, scope);
    this.names = new Names(mdns, own, machine, this.roster, scope);
    this.#meetings = new Meetings({ mdns, own, roster: this.roster, admit: (to) => this.admit(to), scope });
    network.onMoved(() => this.#meetings.moved());
    serveList(network, own, this.roster);
    const linked = (host: string) => this.#meetings.linked(host);
    this.#check = new FirewallCheck({ transport, mdns, own, machine, report, linked, isOwnAddress, scope });
    this.#otherClients = new LocalDiscovery(network, scope, options.groups, this.roster);
  }

  /** The transport of the options. Connecting through this one lets the peer explain a firewall. */
  get transport(): PeerTransport {
    return this.#check;
  }

  /** Answers for the content, and looks for its other peers, until `stop`. The content must not be private. */
  announce(content: AnnouncedContent, events: AnnounceEvents): Announcing {
    const own = this.#own.add(formatInfoHash(content.infoHash), content, events);
    this.#otherClients.add(content, events, this.#meetings.awaitSeeder(own));
    return new NearbyAnnouncing(own, this.#meetings, this.#otherClients, this.#remove);
  }

  /** Like `announce`, for a swarm without a content, which is of no use to other clients. */
  meet(swarm: AnnouncedContent, events: AnnounceEvents): Announcing {
    const own = this.#own.add(formatInfoHash(swarm.infoHash), swarm, events);
    return new NearbyAnnouncing(own, this.#meetings, this.#otherClients, this.#remove);
  }

  /** See `Meetings.onUnknown`. There is one listener at a time. */
  onUnknown(listener: (sha1: string) => void): void {
    this.#meetings.onUnknown = listener;
  }

  /** Lists the contents of all peers in this network, including this one. @throws {TrackerError} STOPPED */
  async list(signal: AbortSignal, hasTracker?: () => boolean): Promise<NearbyList> {
    const list = await listNearby(this.#options.network, this.roster, signal, hasTracker);
    list.found.add({ machine: this.#options.network.name, host: undefined }, this.#own.after(''));
    return list;
  }

  /**
   * Lets the peer that listens at this endpoint connect over uTP for the next 30 s, through a firewall on this machine
   * that admits only replies. If both peers do this, either can connect. Addresses outside this machine's own networks
   * are ignored.
   */
  admit(endpoint: PeerEndpoint): void {
    if (this.#options.network.mdns.reaches(endpoint.host)) this.#options.transport.admit?.(endpoint);
  }

  /** Can be called twice. */
  close(): void {
    void this.#scope.close();
  }

  readonly #remove = (own: OwnContent) => {
    if (this.#own.delete(own)) this.#otherClients.remove(own.sha1);
    this.#meetings.end(own);
  };
}

/** A class, because a peer may have ten thousand of these. */
class NearbyAnnouncing implements Announcing {
  readonly #own: OwnContent;
  readonly #meetings: Meetings;
  readonly #otherClients: LocalDiscovery;
  readonly #remove: (own: OwnContent) => void;

  constructor(own: OwnContent, meetings: Meetings, otherClients: LocalDiscovery, remove: (own: OwnContent) => void) {
    this.#own = own;
    this.#meetings = meetings;
    this.#otherClients = otherClients;
    this.#remove = remove;
    meetings.begin(own);
  }

  changed(): void {
    learnName(this.#own);
    this.#meetings.changed(this.#own);
  }

  widened(): void {
    this.#meetings.begin(this.#own);
    this.#otherClients.renew(this.#own.sha1);
  }

  morePeers(): void {
    if (this.#meetings.isUnderWay(this.#own)) return;
    this.#meetings.repeat(this.#own);
    this.#otherClients.hurry(this.#own.sha1, this.#meetings.awaitSeeder(this.#own));
  }

  async stop(): Promise<boolean> {
    this.#remove(this.#own);
    return true;
  }
}
