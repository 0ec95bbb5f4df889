import { Client, type ClientNotice, type ClientOptions } from '../../peer/client.ts';
import type { ContentList } from '../../peer/content/content-list.ts';
import type { DownloadManager } from '../../peer/content/download-manager.ts';
import type { Discovery } from '../../peer/discovery/discovery.ts';
import type { OwnData } from '../../peer/disk/tree/own-data.ts';
import type { HashMemory } from '../../peer/store/create-torrent/hash-memory.ts';
import { Emitter } from '../../runtime/emitter.ts';
import { Scope } from '../../runtime/scope.ts';
import { PrivateFiles } from '../entries/private-files.ts';
import { mdnsMeeting } from '../machines/meetings/mdns-meeting.ts';
import type { MachineDiscovery } from '../machines/meetings/meeting.ts';
import { trackerMeeting } from '../machines/meetings/tracker-meeting.ts';
import { Paths } from '../paths/paths.ts';
import { Updates } from '../update/updates.ts';
import { Publisher, type PublisherWarning } from '../versions/publisher.ts';
import type { PathKeys } from '../versions/signing/path-keys.ts';
import { publicationsOf } from '../versions/signing/publications.ts';
import { VersionNetwork } from '../versions/version-network.ts';

export type PeerNotice = ClientNotice | PublisherWarning;

export interface PeerOptions extends Omit<ClientOptions, 'guard' | 'publications'> {
  /**
   * Signs what the cluster learns of shared files, so that a new version of them replaces the older one in its list.
   */
  readonly pathKeys?: PathKeys | undefined;
  /** Saves hashing unchanged files when a path is shared again. */
  readonly hashes?: HashMemory | undefined;
  /** Our own secrets, and where received files are recorded. */
  readonly own?: OwnData | undefined;
  /**
   * Resumes all contents of earlier runs, and saves what the next run needs to do the same. Only one process may use
   * this.
   */
  readonly remembers?: boolean;
}

/** A BitTorrent client, and the layers of `sharing/` that every peer has. Callers use the parts directly. */
export class Peer {
  /** These four are the client's. */
  readonly scope: Scope;
  readonly discovery: Discovery;
  readonly manager: DownloadManager;
  readonly contents: ContentList;
  readonly machineDiscovery: MachineDiscovery;
  readonly versions: VersionNetwork;
  readonly updates: Updates;
  readonly paths: Paths;
  /** See `PeerOptions.pathKeys`. */
  readonly keys: PathKeys | undefined;
  /** See `PeerOptions.own`. */
  readonly own: OwnData | undefined;
  readonly #client: Client;
  readonly #warnings = new Emitter<PublisherWarning>();

  /** @throws as `Client.open` */
  static async open(options: PeerOptions): Promise<Peer> {
    const { dataFolder, own, pathKeys, scope = Scope.root() } = options;
    const guard = new PrivateFiles(dataFolder, own, scope);
    const publications = pathKeys && publicationsOf(pathKeys);
    const client = await Client.open({ ...options, scope, guard, publications });
    const peer = new Peer(client, guard, options);
    await peer.paths.restore().catch(async (error) => {
      // The first error is reported already.
      await peer.close().catch(() => {});
      throw error;
    });
    return peer;
  }

  private constructor(client: Client, privateFiles: PrivateFiles, options: PeerOptions) {
    const { dataFolder, pathKeys: keys, hashes, own, remembers = false } = options;
    const { scope, discovery, manager, contents } = client;
    const { cluster, neighbours, network, directory } = discovery;
    this.#client = client;
    this.scope = scope;
    this.discovery = discovery;
    this.manager = manager;
    this.contents = contents;
    this.keys = keys;
    this.own = own;
    // Even a peer that takes no offers must answer a search for machines, which would otherwise wait for it.
    const nearby = neighbours ? [mdnsMeeting(network, neighbours.roster)] : [];
    this.machineDiscovery = { network, neighbours, meetings: [...nearby, trackerMeeting(cluster, network)] };
    const versions = new VersionNetwork({
      scope,
      cluster,
      neighbours,
      directory,
      peerId: manager.peerId,
      port: client.port,
      transport: manager.transport,
      identity: dataFolder,
      machine: network.machine.hostname(),
      chosenName: () => network.chosenName,
    });
    this.versions = versions;
    manager.sharePort(versions);
    network.onMoved(() => versions.moved());
    const publisher = keys && new Publisher(keys, versions, (warning) => this.#warnings.emit(warning));
    const parts = { discovery, manager, contents, versions, keys, publisher, hashes, own, privateFiles, scope };
    this.updates = new Updates(manager.storage, scope);
    this.paths = new Paths({ ...parts, updates: this.updates }, remembers);
  }

  get port(): number {
    return this.#client.port;
  }

  /** See `Client.on`. */
  on(listener: (event: PeerNotice) => void): () => void {
    const removers = [this.#client.on(listener), this.#warnings.on(listener)];
    return () => {
      for (const remove of removers) remove();
    };
  }

  /** See `Client.close`. */
  close(): Promise<void> {
    return this.#client.close(this.paths, this.versions);
  }
}
