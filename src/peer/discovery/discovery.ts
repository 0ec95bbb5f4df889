import { isLoopback } from '../../net/address.ts';
import type { Scope } from '../../runtime/scope.ts';
import type { PeerTransport } from '../base/transport/peer-transport.ts';
import type { LinkEvent } from './cluster/cluster-link.ts';
import type { ClusterLookup } from './cluster/cluster-sockets.ts';
import { Directory, type LateNamesake } from './directory.ts';
import type { Blockage } from './local/blockage.ts';
import { Neighbourhood } from './local/neighbourhood.ts';
import type { MachineNetwork } from './network/machine-network.ts';
import { type MdnsBlocked, Network } from './network/network.ts';
import { PresentNetworks } from './network/present-networks.ts';
import { PeerInfoRequester } from './peer-info-requester.ts';
import { TrackerClient } from './trackers/tracker-client.ts';

export type DiscoveryEvent = LinkEvent | Blockage | MdnsBlocked | LateNamesake;

export interface DiscoveryOptions {
  /** Where to find the cluster. */
  readonly cluster: ClusterLookup;
  /** The address to listen on. Default: all addresses of the machine. */
  readonly host?: string | undefined;
  /** Finds names and peers in the same network without a tracker, and opens firewalls for them. Default: true. */
  readonly localDiscovery?: boolean | undefined;
  /** Default: the real one. */
  readonly network?: MachineNetwork | undefined;
  /** The name that other machines see. Default: the host name. */
  readonly chosenName?: string | undefined;
}

/** All the ways in which one peer finds contents and peers, on one `Network`. */
export class Discovery {
  readonly network: Network;
  readonly networks: PresentNetworks;
  readonly cluster: PeerInfoRequester;
  /** Undefined without local discovery. */
  readonly neighbours: Neighbourhood | undefined;
  readonly trackers: TrackerClient;
  readonly directory: Directory;
  /** The given transport. Connecting through this one lets the peer explain a firewall. */
  readonly transport: PeerTransport;

  /** Call `cluster.open` next. */
  constructor(
    options: DiscoveryOptions & { readonly scope: Scope },
    transport: PeerTransport,
    onEvent: (event: DiscoveryEvent) => void,
  ) {
    const { cluster, host, scope, chosenName, localDiscovery = true } = options;
    const network = new Network({ ...cluster, host, scope, chosenName, machine: options.network, onBlocked: onEvent });
    const prefersNetwork = localDiscovery && !isLoopback(host ?? '');
    this.network = network;
    this.networks = new PresentNetworks(network.machine, network.settings, network.scope);
    this.trackers = new TrackerClient({ scope: network.scope, machine: network.machine });
    this.neighbours = localDiscovery ? new Neighbourhood({ network, transport, onBlockage: onEvent }) : undefined;
    this.transport = this.neighbours?.transport ?? transport;
    const sharedSearch = this.neighbours?.sharedSearch;
    this.cluster = new PeerInfoRequester(network, { ...cluster, prefersNetwork, sharedSearch, onEvent });
    // With --tracker, the user has said whose list counts.
    this.directory = new Directory(
      this.cluster,
      cluster.instances ? undefined : this.neighbours,
      onEvent,
      network.scope,
    );
  }

  /** Tells all trackers that this peer leaves, which takes a few seconds at most. Can be called twice. */
  async close(): Promise<void> {
    this.directory.close();
    this.neighbours?.close();
    try {
      await Promise.all([this.trackers.close(), this.cluster.close()]);
    } finally {
      this.neighbours?.roster.close();
      // Its last datagrams must leave before the sockets close.
      await new Promise<void>((resolve) => this.network.scope.clock.soon(resolve));
      this.network.close();
    }
  }
}
