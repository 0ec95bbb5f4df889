// The library: the only entry for other programs (docs/LIBRARY.md). Whatever it exports is a promise to them.
// Each function loads its code when it is called, so a program pays only for what it uses.

import type { Catalogue } from './api/publishing/catalogue-control.ts';
import type { Address, ContentHandle, PeerControl } from './sharing/base/peer-control.ts';

export type * from './api/publishing/catalogue-control.ts';
export type * from './sharing/base/peer-control.ts';

export interface PeerOptions {
  /**
   * The folder for the peer's own data, like `--data`. A peer that is opened with it again resumes all its contents. Without it, the
   * peer forgets them when it closes; downloaded files stay.
   */
  readonly data?: string | undefined;
  /** The default download folder. Default: the current folder. */
  readonly downloads?: string | undefined;
  /** The instance to ask. Default: the one that answers by multicast. */
  readonly tracker?: Address | undefined;
  /** The multicast group in which to look for the cluster, and for other machines. Default: 239.255.77.69:6969. */
  readonly group?: Address | undefined;
  /** The only addresses on which to look, and from which traffic leaves. Default: all. */
  readonly interfaces?: readonly string[] | undefined;
  /** The only IP address to listen on and to send from. Default: all addresses of this machine. */
  readonly host?: string | undefined;
  /** The port for other peers. Default: a free one. */
  readonly port?: number | undefined;
  /** Whether to look for peers in the local network without a tracker. Default: true. */
  readonly localDiscovery?: boolean | undefined;
  /** Whether to compress data between peers on slow links. Default: true. */
  readonly compression?: boolean | undefined;
  /** The text of a key file from `swarmkeeper keygen`. Machines with the same key accept `send` and `offer` without asking their users. */
  readonly key?: string | undefined;
}

export interface ConnectOptions {
  /** The `--data` folder of the peer. Default: that of `swarmkeeper peer`. */
  readonly data?: string | undefined;
}

/** The peer that `swarmkeeper peer` runs. Unlike one from `openPeer`, it receives the offers of other machines. */
export interface RunningPeer extends PeerControl {
  /** Lists the offers that wait for a decision. Those of `send` appear once their sender has confirmed the code. With a key, none waits. */
  offers(): Promise<WaitingOffer[]>;
  /** Resolves once the download has begun. */
  acceptOffer(offer: WaitingOffer, options?: AcceptOptions): Promise<ContentHandle>;
}

export interface WaitingOffer {
  /** Distinguishes offers of one content. */
  readonly id: string;
  readonly sha1: string;
  readonly name: string;
  readonly size: number;
  /** The name of the offering machine. Any machine can claim any name. */
  readonly from: string;
  /** Its IP address. */
  readonly host: string;
  /** Only for `send`, such as `1234 5678`. It proves who sends, if the sender shows the same. */
  readonly code?: string | undefined;
  /** The files that it replaces or deletes in an earlier delivery are not kept. */
  readonly isMirror?: boolean | undefined;
  /** The same for a public content. */
  readonly isUpdate?: boolean | undefined;
  /** It corrects an earlier delivery, and leaves edits in the files that the sender has not changed. */
  readonly keepsEdits?: boolean | undefined;
  /** Accepting it follows its publisher, so the files keep changing. */
  readonly isFollowed?: boolean | undefined;
}

export interface AcceptOptions {
  /** Default: where `swarmkeeper accept` would save it, within the download folder of the peer. */
  readonly folder?: string | undefined;
}

export interface TrackerOptions {
  /** The port for clients, by UDP and HTTP. Default: a free one. */
  readonly port?: number | undefined;
}

/** A tracker in this process. Pass it to `openPeer` as `tracker`. */
export interface RunningTracker extends Address, AsyncDisposable {
  /** Of its pages, such as `http://127.0.0.1:6969/`. Below it are `announce`, `scrape` and `api/v1/`. */
  readonly url: string;
  /** For changes through its API: send it as `Authorization: Bearer TOKEN`. */
  readonly adminToken: string;
  /** Stops it and deletes its data. May be called more than once. */
  close(): Promise<void>;
}

export interface CatalogueOptions {
  /** Of any instance, such as `http://192.0.2.1:6969/`. */
  readonly url: string;
  /** An admin token; for `list`, a viewer token is enough. Your own instance on this machine needs none. */
  readonly adminToken?: string | undefined;
}

/** Starts a peer in this process. Rejects with IN_USE if another peer runs with the same `data`. */
export async function openPeer(options: PeerOptions = {}): Promise<PeerControl> {
  return await guarded(() => loadAndOpenPeer(options));
}

/**
 * Connects to the peer that `swarmkeeper peer` runs for this user on this machine. Rejects with NO_PEER if there is none,
 * and with OTHER_RELEASE if its release differs from the library's.
 */
export async function connectPeer(options: ConnectOptions = {}): Promise<RunningPeer> {
  return await guarded(async () => {
    const client = await import('./api/peer/client/find-peer.ts');
    return (await client.requirePeer(options.data)).peer;
  });
}

/** Starts a tracker of one instance on 127.0.0.1, for tests. It joins no cluster, and multicast does not find it. */
export async function startTracker(options: TrackerOptions = {}): Promise<RunningTracker> {
  return await guarded(async () => {
    const { startLoneTracker } = await import('./api/tracker/lone-tracker.ts');
    return await startLoneTracker(options.port ?? 0);
  });
}

/** Returns the catalogue of a cluster, to publish, retire and list torrents. It keeps no connection, so it needs no closing. */
export async function openCatalogue(options: CatalogueOptions): Promise<Catalogue> {
  const { libraryCatalogue } = await import('./cli/tracker-client/library-catalogue.ts');
  return libraryCatalogue(options.url, options.adminToken);
}

async function loadAndOpenPeer(options: PeerOptions): Promise<PeerControl> {
  const [control, { parseMemberKey }, { DEFAULT_GROUP }, { resolve }] = await Promise.all([
    import('./sharing/items/open-peer.ts'),
    import('./cluster/transport/member-key.ts'),
    import('./bittorrent/tracker-service.ts'),
    import('node:path'),
  ]);
  const { data, downloads = '.', tracker, group, interfaces, host, port, localDiscovery, compression, key } = options;
  return await control.openPeer({
    data: data === undefined ? undefined : resolve(data),
    keeps: data === undefined ? 'nothing' : 'everything',
    downloads,
    cluster: {
      group: group ?? DEFAULT_GROUP,
      interfaces,
      instances: tracker && [{ host: tracker.host, port: tracker.port }],
      isChosen: group !== undefined || interfaces !== undefined,
    },
    client: { host, port, localDiscovery, compression },
    key: key === undefined ? null : parseMemberKey(key),
  });
}

/** Guards Node's thread pool from the start of `open` until its result has closed. */
async function guarded<Opened extends AsyncDisposable & { close(): Promise<void> }>(
  open: () => Promise<Opened>,
): Promise<Opened> {
  // A static import would give the bundle a top-level `await`, which `require` refuses.
  const { guardThreadPool } = await import('./runtime/threads/pool-guard.ts');
  const guard = guardThreadPool();
  const release = () => guard[Symbol.dispose]();
  const opened = await open().catch((error) => {
    release();
    throw error;
  });
  const closeOpened = opened.close.bind(opened);
  const close = () => closeOpened().finally(release);
  return Object.assign(opened, { close, [Symbol.asyncDispose]: close });
}
