import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import type { MemberKey } from '../../cluster/transport/member-key.ts';
import { chosenSources } from '../../net/source-addresses.ts';
import type { ClientSettings } from '../../peer/client.ts';
import { ClusterFile } from '../../peer/discovery/cluster/cluster-file.ts';
import type { ClusterLookup } from '../../peer/discovery/cluster/cluster-sockets.ts';
import { lockFolder } from '../../peer/disk/folder-lock.ts';
import { Storage } from '../../peer/store/storage.ts';
import { Logger, type LogSettings, SILENT } from '../../runtime/logger.ts';
import { type Environment, Scope } from '../../runtime/scope.ts';
import { downloadsFolder, lastingFolder, receiversFor, trackerMemory } from '../base/data-folder/peer-folder.ts';
import type { Web } from '../urls/web.ts';
import type { LocalPeer } from './local-peer.ts';
import type { PeerOptions } from './peer.ts';

export interface OpenPeerOptions extends Pick<PeerOptions, 'peerTransport' | 'network'> {
  readonly client: ClientSettings;
  /**
   * The folder for the data of all peers of a user (`--data`). Without it, the peer leaves nothing behind but its
   * downloads.
   */
  readonly data: string | undefined;
  /** The part of `data` for this machine, if several machines use it. See `machineFolder`. */
  readonly machineData?: string | undefined;
  /**
   * What the next peer with the same `data` finds again.
   * - `everything`: all contents, which it resumes by itself. Only one such peer can run at a time.
   * - `downloads`: the progress of downloads to the folder `downloads`, which it resumes when it is asked for them
   *   again.
   * - `nothing`: no content.
   */
  readonly keeps: 'everything' | 'downloads' | 'nothing';
  /** The name under which `list` shows a peer that keeps nothing. By default it is not shown. */
  readonly command?: string | undefined;
  /** The default download folder. */
  readonly downloads: string;
  readonly cluster: Omit<ClusterLookup, 'memory' | 'lastCluster' | 'warn'>;
  /** With this, the client's `host` and the cluster's `interfaces` only say where to listen and to search. */
  readonly sendsFromAny?: boolean;
  /** The cluster's key, for offers between machines. */
  readonly key?: MemberKey | null | undefined;
  /** Other data folders, and files with keys, tokens or passwords. They leave only if the user names them. */
  readonly secretPaths?: readonly string[] | undefined;
  /** How its threads log; by default they do not. */
  readonly logging?: LogSettings | undefined;
  /** Replaces the system's clock and random numbers, in tests and simulations. */
  readonly environment?: Partial<Environment> | undefined;
  /** Replaces the requests for URLs, in tests and simulations. */
  readonly web?: Web | undefined;
}

/** The folder of a peer's state, while the peer uses it. */
interface StateFolder {
  readonly path: string;
  /** True if `release` deletes it. */
  readonly isTemporary?: boolean;
  release(): Promise<void>;
}

/**
 * Assembles a peer in this process. The commands and the library have no other way to get one.
 * @throws {FolderInUseError}; as `Peer.open`
 */
export async function openPeer(options: OpenPeerOptions): Promise<LocalPeer> {
  const state = await stateFolder(options);
  try {
    return await assemble(options, state);
  } catch (error) {
    await state.release();
    throw error;
  }
}

async function assemble(options: OpenPeerOptions, state: StateFolder): Promise<LocalPeer> {
  const { path: dataFolder, release } = state;
  const { data = dataFolder, keeps, client, cluster, key = null, logging = SILENT } = options;
  const { machineData = data } = options;
  // A simulated network has no real addresses.
  const isUnbound = options.network !== undefined || options.sendsFromAny;
  const sources = isUnbound ? undefined : chosenSources({ host: client.host, interfaces: cluster.interfaces });
  const scope = Scope.root({ logger: new Logger(logging, 'peer'), sources, ...options.environment });
  // The storage threads start while the rest of the peer loads.
  const storage = new Storage(dataFolder, scope, state.isTemporary);
  const [{ Peer }, { LocalPeer }, { PATH_KEYS_FILE, PathKeys }, { HASHES_FOLDER, HashMemory }, memory] =
    await Promise.all([
      import('./peer.ts'),
      import('./local-peer.ts'),
      import('../versions/signing/path-keys.ts'),
      import('../../peer/store/create-torrent/hash-memory.ts'),
      trackerMemory(data, cluster.group),
    ]).catch(async (error) => {
      await storage.close();
      throw error;
    });
  const remembers = keeps === 'everything';
  const lastCluster =
    remembers && !cluster.instances ? new ClusterFile(join(dataFolder, 'cluster.json'), cluster.group) : undefined;
  const { logger } = scope;
  // A lasting peer may start before the name server does. Without a log, nobody would learn of a wrong name, so the
  // start fails.
  const warn = remembers && options.logging ? (message: string) => logger.warn(message) : undefined;
  const peer = await Peer.open({
    ...client,
    dataFolder,
    pathKeys: new PathKeys(join(data, PATH_KEYS_FILE), scope),
    hashes: new HashMemory(join(machineData, HASHES_FOLDER), scope),
    own: { paths: [data, machineData, dataFolder, ...(options.secretPaths ?? [])], key, receivers: receiversFor(data) },
    scope,
    storage,
    remembers,
    cluster: { ...cluster, memory, lastCluster, warn },
    peerTransport: options.peerTransport,
    network: options.network,
  });
  const command = remembers ? 'peer' : keeps === 'downloads' ? 'get' : options.command;
  const local = new LocalPeer(peer, {
    user:
      options.data === undefined || command === undefined
        ? undefined
        : { data: machineData, dataFolder, command, keeps },
    key,
    dataFolder,
    userFolder: data,
    receivingFolder: remembers ? dataFolder : lastingFolder(machineData),
    downloads: resolve(options.downloads),
    remembers,
    web: options.web,
    release,
  });
  if (!remembers) return local;
  await local.restore().catch(async (error) => {
    await peer.close();
    throw error;
  });
  return local;
}

async function stateFolder({ data, machineData = data, keeps, downloads }: OpenPeerOptions): Promise<StateFolder> {
  if (machineData === undefined || keeps === 'nothing') {
    const path = await mkdtemp(join(tmpdir(), 'swarmkeeper-share-'));
    return { path, isTemporary: true, release: () => rm(path, { recursive: true, force: true }) };
  }
  if (keeps === 'downloads') return { path: downloadsFolder(machineData, downloads), release: async () => {} };
  const path = lastingFolder(machineData);
  const lock = lockFolder(path);
  return { path, release: async () => lock.release() };
}
