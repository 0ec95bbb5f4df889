import { randomUUID } from 'node:crypto';
import type { AddressInfo } from 'node:net';
import swagger from '@fastify/swagger';
import fastify, { type FastifyBaseLogger, type FastifyError, type FastifyInstance, LogController } from 'fastify';
import { type FastifyPluginAsyncZod, serializerCompiler, validatorCompiler } from 'fastify-type-provider-zod';
import type { LocalPeer } from '../../peer/control/local-peer.ts';
import type { PeerService } from '../../peer/control/service/peer-service.ts';
import { senderOf } from '../access/client-address.ts';
import { sendHarmlessJson } from '../access/harmless-replies.ts';
import { HostNames } from '../access/host-names.ts';
import { limitIdleConnections, limitRequests } from '../access/request-limits.ts';
import { TokenCheck } from '../access/token-check.ts';
import { answerUnreadable, sendError, sendNotFound } from '../api-errors.ts';
import { OPENAPI } from '../openapi.ts';
import { PAGES_ROUTE, pages } from '../pages.ts';
import { LIMITS, TIMEOUTS } from '../tracker/app.ts';
import { clusterContentsRoutes } from './cluster-contents-routes.ts';
import { contentRoutes } from './content-routes.ts';
import { downloadFolderRoutes } from './download-folder-routes.ts';
import { EventStreams } from './event-stream.ts';
import { fileDataRoutes } from './file-data-routes.ts';
import { followingRoutes } from './following-routes.ts';
import { linkRoutes } from './links/link-routes.ts';
import { Links, type LinksOptions } from './links/links.ts';
import { offerRoutes } from './offer-routes.ts';
import { peerAccess } from './peer-access.ts';
import { withStatus } from './peer-errors.ts';
import { PeerEvents } from './peer-events.ts';
import { peerRoutes } from './peer-routes.ts';
import { isRemote, RemoteListener, type RemoteOptions } from './remote/remote-listener.ts';
import { SESSION_ROUTE, sessionRoutes } from './remote/session-routes.ts';
import { Sessions } from './remote/sessions.ts';
import { shareRoutes } from './share-routes.ts';
import { statusRoutes } from './status-routes.ts';

export interface PeerApiOptions {
  /** 0 picks a free one. */
  readonly port: number;
  /** Gives access to anyone who sends it (`local-token.ts`). */
  readonly token?: string | undefined;
  /** Also serves other machines. By default only this machine can use the peer. */
  readonly remote?: RemoteOptions | undefined;
  /** Host names that browsers may use in addition to those of this machine. */
  readonly allowHosts?: readonly string[] | undefined;
  /** Where links are served and saved. */
  readonly links?: LinksOptions | undefined;
  /** Ends the peer when its user asks for that. Without it, such requests are refused. */
  readonly onStop?: (() => void) | undefined;
  readonly logger: FastifyBaseLogger;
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

/**
 * Serves the pages and the API of a peer on loopback, for programs on this machine and for its own pages, and if wanted to other machines.
 * @throws EADDRINUSE if the port is in use
 */
export async function startPeerApi(peer: LocalPeer, service: PeerService, options: PeerApiOptions): Promise<PeerApi> {
  const { shares, history } = service;
  const run = randomUUID();
  const streams = new EventStreams();
  const events = new PeerEvents({ peer, shares, history, offers: () => service.offers, status: () => service.status });
  const links = new Links(peer, { onWarning: (message) => options.logger.warn(message), ...options.links });
  const stop = async () => {
    events.close();
    streams.close();
    await links.close();
  };
  try {
    await links.restore();
    const app = await buildPeerApp(options, [
      peerRoutes(peer, service),
      contentRoutes(peer, streams),
      clusterContentsRoutes(service),
      downloadFolderRoutes(service.folders),
      fileDataRoutes(peer, service),
      shareRoutes(service),
      followingRoutes(peer, service),
      linkRoutes(peer, service, links),
      offerRoutes(peer, service),
      statusRoutes(service, run, (response) => events.listen(streams.open(response)), options.onStop),
    ]);
    await app.listen({ host: HOST, port: options.port });
    const { port } = app.server.address() as AddressInfo;
    const { remote, logger } = options;
    const listener =
      remote &&
      (await RemoteListener.open(app.server, port, remote, logger).catch(async (error) => {
        await app.close();
        throw error;
      }));
    return {
      host: HOST,
      port,
      run,
      get remoteHosts() {
        return listener?.hosts ?? [];
      },
      async close() {
        listener?.close();
        await Promise.all([stop(), app.close()]);
      },
    };
  } catch (error) {
    await stop();
    throw error;
  }
}

async function buildPeerApp(
  { logger, allowHosts, token, remote }: PeerApiOptions,
  routes: readonly FastifyPluginAsyncZod[],
): Promise<FastifyInstance> {
  const app = fastify({
    loggerInstance: logger,
    logController: new LogController({ disableRequestLogging: true }),
    bodyLimit: LIMITS.bodyBytes,
    // Uploads may take any time. A stalled connection is closed by `connectionTimeout`.
    requestTimeout: 0,
    keepAliveTimeout: TIMEOUTS.keepAliveMs,
    connectionTimeout: TIMEOUTS.silenceMs,
    forceCloseConnections: true,
    http: { maxHeaderSize: LIMITS.headerBytes, headersTimeout: TIMEOUTS.headersMs },
    clientErrorHandler: answerUnreadable,
    frameworkErrors: (error, request, reply) => void sendError(error, request, reply),
  });
  limitIdleConnections(app.server);
  app.setValidatorCompiler(validatorCompiler);
  app.setSerializerCompiler(serializerCompiler);
  app.setErrorHandler((error: FastifyError, request, reply) => sendError(withStatus(error), request, reply));
  sendHarmlessJson(app);
  app.setNotFoundHandler(sendNotFound);
  app.removeContentTypeParser('text/plain');
  const sessions = new Sessions();
  const mayUse = peerAccess(new HostNames(() => [HOST], allowHosts), new TokenCheck({ local: token }), sessions);
  const countRequest = limitRequests(senderOf);
  app.addHook('onRequest', async (request, reply) => {
    if (isRemote(request)) countRequest(request, reply);
    reply.headers({ 'cache-control': 'no-store', 'x-content-type-options': 'nosniff' });
    const { url } = request.routeOptions;
    // The pages contain no secrets, and other sites may link to them.
    if (url !== PAGES_ROUTE && !(url === SESSION_ROUTE && isRemote(request))) await mayUse(request);
  });
  const { openapi } = OPENAPI;
  const description = 'Share and download contents with a peer on this machine.';
  await app.register(swagger, {
    ...OPENAPI,
    openapi: { ...openapi, info: { title: 'Swarmkeeper peer', version: '1', description }, components: {} },
  });
  for (const each of routes) await app.register(each);
  if (remote !== undefined) await app.register(sessionRoutes(remote.password, sessions));
  app.get('/api/v1/openapi.json', { schema: { hide: true } }, async () => app.swagger());
  await app.register(pages({ entry: 'peer.html' }));
  await app.ready();
  return app;
}
