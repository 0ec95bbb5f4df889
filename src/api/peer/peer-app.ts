import type { FastifyBaseLogger, FastifyInstance } from 'fastify';
import type { LocalPeer } from '../../sharing/items/local-peer.ts';
import type { PeerService } from '../../sharing/items/service/peer-service.ts';
import { senderOf } from '../access/client-address.ts';
import { HostNames } from '../access/host-names.ts';
import { limitRequests } from '../access/request-limits.ts';
import { sendNotFound } from '../api-errors.ts';
import { createApp } from '../create-app.ts';
import { lazyPages } from '../lazy-pages.ts';
import { describeRoutes, OPENAPI_PATH } from '../openapi.ts';
import { handInRoutes } from './classroom/hand-in-routes.ts';
import { roomRoutes } from './classroom/room-routes.ts';
import { clusterContentsRoutes } from './cluster-contents-routes.ts';
import { contentRoutes } from './content-routes.ts';
import { downloadFolderRoutes } from './download-folder-routes.ts';
import { EventStreams } from './event-stream.ts';
import { feedRoutes } from './feeds/feed-routes.ts';
import { fileDataRoutes } from './file-data-routes.ts';
import { followingRoutes } from './follow/following-routes.ts';
import { linkRoutes } from './links/link-routes.ts';
import type { Links } from './links/links.ts';
import { peerAccess } from './peer-access.ts';
import { withStatus } from './peer-errors.ts';
import { PeerEvents } from './peer-events.ts';
import { peerRoutes } from './peer-routes.ts';
import { previewRoutes } from './preview-routes.ts';
import { isRemote, type RemoteOptions } from './remote/remote-listener.ts';
import { SESSION_ROUTE, sessionRoutes } from './remote/session-routes.ts';
import { Sessions } from './remote/sessions.ts';
import { offerRoutes } from './send/offer-routes.ts';
import { settingsRoutes } from './settings-routes.ts';
import { shareRoutes } from './share-routes.ts';
import { statusRoutes } from './status-routes.ts';

export interface PeerAppOptions {
  /** Gives access to anyone who sends it (`local-token.ts`). */
  readonly token?: string | undefined;
  /** Also serves other machines. By default only this machine can use the peer. */
  readonly remote?: RemoteOptions | undefined;
  /** Host names that browsers may use in addition to those of this machine. */
  readonly allowHosts?: readonly string[] | undefined;
  /** Ends the peer when its user asks for that. Without it, such requests are refused. */
  readonly onStop?: (() => void) | undefined;
  readonly logger: FastifyBaseLogger;
}

/** What a peer has from its start. */
export interface ServedPeer {
  readonly peer: LocalPeer;
  readonly service: PeerService;
  readonly links: Links;
  /** The address on which it serves this machine. */
  readonly host: string;
  /** See `PeerApi.run`. */
  readonly run: string;
}

/** Matches every path without a route of its own. */
const PAGES_ROUTE = '/*';
const INFO = {
  title: 'Swarmkeeper peer',
  version: '1',
  description: 'Share and download contents with a peer on this machine.',
};

/** Builds all routes of a peer. */
export async function buildPeerApp(
  { peer, service, links, host, run }: ServedPeer,
  { logger, allowHosts, token, remote, onStop }: PeerAppOptions,
): Promise<FastifyInstance> {
  const app = createApp(logger, { translate: withStatus });
  app.setNotFoundHandler(sendNotFound);
  const sessions = new Sessions();
  const mayUse = peerAccess(new HostNames(() => [host], allowHosts), token, sessions);
  const countRequest = limitRequests(senderOf);
  app.addHook('onRequest', async (request, reply) => {
    if (isRemote(request)) countRequest(request, reply);
    const { url } = request.routeOptions;
    // The pages contain no secrets, and other sites may link to them.
    if (url !== PAGES_ROUTE && !(url === SESSION_ROUTE && isRemote(request))) await mayUse(request);
  });
  const { shares, history } = service;
  const streams = new EventStreams();
  const events = new PeerEvents({
    peer,
    machineChanges: peer.deliveries.changes,
    shares,
    history,
    offers: () => service.offers,
    status: () => service.status,
  });
  app.addHook('preClose', async () => {
    events.close();
    streams.close();
  });

  const openApi = describeRoutes(app, { info: INFO, components: {} }, logger);
  await app.register(peerRoutes(peer, service));
  await app.register(contentRoutes(peer, streams));
  await app.register(clusterContentsRoutes(service));
  await app.register(downloadFolderRoutes(service.folders));
  await app.register(fileDataRoutes(peer, service));
  await app.register(shareRoutes(service));
  await app.register(previewRoutes(service));
  await app.register(followingRoutes(peer, service));
  await app.register(feedRoutes(peer, service));
  await app.register(linkRoutes(peer, service, links));
  await app.register(offerRoutes(peer, service));
  await app.register(handInRoutes(peer, service));
  await app.register(roomRoutes(peer, service));
  await app.register(settingsRoutes(service));
  await app.register(statusRoutes(service, run, (response) => events.listen(streams.open(response)), onStop));
  if (remote !== undefined) await app.register(sessionRoutes(remote.password, sessions));
  app.get(OPENAPI_PATH, { schema: { hide: true } }, openApi);
  app.get(PAGES_ROUTE, { schema: { hide: true } }, lazyPages(app, { entry: 'peer.html' }, logger));
  await app.ready();
  return app;
}
