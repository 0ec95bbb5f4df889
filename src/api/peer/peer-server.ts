import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import type { LocalPeer } from '../../sharing/items/local-peer.ts';
import type { PeerService } from '../../sharing/items/service/peer-service.ts';
import { createHttpServer, TIMEOUTS } from '../http-server.ts';
import { LazyApp } from '../lazy-app.ts';
import { Links, type LinksOptions } from './links/links.ts';
import type { PeerAppOptions } from './peer-app.ts';
import type { RemoteListener } from './remote/remote-listener.ts';

export interface PeerApiOptions extends PeerAppOptions {
  /** 0 picks a free one. */
  readonly port: number;
  /** Where links are served and saved. */
  readonly links?: LinksOptions | undefined;
}

export interface PeerApi {
  readonly host: string;
  readonly port: number;
  /** The addresses on which it serves other machines now. */
  readonly remoteHosts: readonly string[];
  /** Differs each time that a peer starts; see `PeerNote`. */
  readonly run: string;
  /** Closes all connections. */
  close(): Promise<void>;
}

/** Without a password, the only user of a peer is on the same machine. */
const HOST = '127.0.0.1';
/** Uploads may take any time; a stalled one ends after `silenceMs`. Checks are rare, because each wakes an idle peer. */
const PEER_TIMEOUTS = { ...TIMEOUTS, requestMs: 0, checkMs: 30_000 };

/**
 * Serves the pages and the API of a peer on loopback, for programs on this machine and for its own pages, and if wanted to other machines.
 * The routes load with the first request.
 * @throws EADDRINUSE if the port is in use
 */
export async function startPeerApi(peer: LocalPeer, service: PeerService, options: PeerApiOptions): Promise<PeerApi> {
  const { remote, logger } = options;
  const run = randomUUID();
  const links = new Links(peer, { onWarning: (message) => logger.warn(message), ...options.links });
  const routes = new LazyApp(async () => {
    const { buildPeerApp } = await import('./peer-app.ts');
    return await buildPeerApp({ peer, service, links, host: HOST, run }, options);
  }, logger);
  const server = createHttpServer(PEER_TIMEOUTS).on('request', routes.answer);
  let listener: RemoteListener | undefined;
  const close = async () => {
    listener?.close();
    const closed = new Promise((resolve) => server.close(resolve));
    // The routes end their streams of events before the connections are cut.
    await Promise.all([links.close(), routes.close().finally(() => server.closeAllConnections()), closed]);
  };
  try {
    await links.restore();
    await once(server.listen({ host: HOST, port: options.port }), 'listening');
    const { port } = server.address() as AddressInfo;
    if (remote !== undefined) {
      const { RemoteListener } = await import('./remote/remote-listener.ts');
      listener = await RemoteListener.open(server, port, remote, logger);
    }
    return {
      host: HOST,
      port,
      run,
      get remoteHosts() {
        return listener?.hosts ?? [];
      },
      close,
    };
  } catch (error) {
    await close();
    throw error;
  }
}
