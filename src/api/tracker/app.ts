import swagger from '@fastify/swagger';
import fastify, { type FastifyBaseLogger, type FastifyInstance, type FastifyRequest, LogController } from 'fastify';
import { serializerCompiler, validatorCompiler } from 'fastify-type-provider-zod';
import { targetParser } from '../../bittorrent/announce-shapes.ts';
import { TrustedProxies } from '../../net/proxies/trusted-proxies.ts';
import type { Tracker } from '../../tracker/tracker.ts';
import { type AccessSettings, ApiAccess } from '../access/api-access.ts';
import { addressBehind, clientBehind } from '../access/client-address.ts';
import { sendHarmlessJson } from '../access/harmless-replies.ts';
import { unknownHost } from '../access/host-names.ts';
import { limitIdleConnections, limitRequests } from '../access/request-limits.ts';
import { writeAccess } from '../access/write-access.ts';
import { answerUnreadable, sendError } from '../api-errors.ts';
import { LazyPages } from '../lazy-pages.ts';
import { metricsRoute } from '../metrics/metrics.ts';
import { OPENAPI } from '../openapi.ts';
import { admissionRoutes } from './admission-routes.ts';
import { announceRoutes, routedUrl } from './announce-routes.ts';
import { backupRoute } from './backup-route.ts';
import { clusterRoutes } from './cluster-routes.ts';
import { contentsRoutes } from './contents-routes.ts';
import { eventRoutes } from './event-routes.ts';
import { healthRoute } from './health-route.ts';
import { identityRoute } from './identity-route.ts';
import { InstanceEvents } from './instance-events.ts';
import { isMemberOrigin, memberOrigins } from './member-origins.ts';
import { presenceRoutes } from './presence-routes.ts';
import { privateRoutes } from './private-routes.ts';
import { settingsRoutes } from './settings-routes.ts';
import { DumpSender } from './stats/send-dump.ts';
import { statsRoute } from './stats/stats-route.ts';
import { passWebSockets } from './websocket-upgrades.ts';

export interface AppOptions extends AccessSettings {
  /** Receives starts, stops and faults, but no requests. */
  readonly logger: FastifyBaseLogger;
  /** Accepted like the admin token, for programs and pages of the same user (`local-token.ts`). */
  readonly localToken?: string | undefined;
  /** Addresses and networks (CIDR) of reverse proxies that may name the clients of requests. */
  readonly trustedProxies?: readonly string[] | undefined;
  /** URL of the pages of a peer on this machine, with a slash at the end. */
  readonly peerPages?: string | undefined;
  /** See `TrackerOptions.announceUrls`. */
  readonly announceUrls?: readonly string[] | undefined;
  /** Whether everybody may have a list of all contents by a scrape without an info-hash. */
  readonly hasFullScrape?: boolean | undefined;
  /** Where opentracker's statistics are; `/stats` by default. */
  readonly statsPath?: string | undefined;
  /** When the lists of all contents at that path are compressed. Default: always. */
  readonly statsGzip?: 'always' | 'on-request' | undefined;
  /** Where `/` leads instead of to the pages. */
  readonly redirectUrl?: string | undefined;
  /** Folder with the built pages, for tests. */
  readonly pages?: string | undefined;
  /** Replacements for TIMEOUTS, for tests. */
  readonly timeouts?: Partial<typeof TIMEOUTS>;
}

/** Limits on the memory that a client can make the server use. */
export const LIMITS = {
  /** Enough for 1,000 sha1s as JSON. */
  bodyBytes: 64 * 1024,
  /** Request line and headers together. */
  headerBytes: 16 * 1024,
  headerCount: 100,
  requestsPerConnection: 1_000,
} as const;

export const TIMEOUTS = {
  /** For the headers of a request to arrive. */
  headersMs: 10_000,
  /** For a whole request to arrive. */
  requestMs: 20_000,
  /** Longest time between two requests on a connection. */
  keepAliveMs: 15_000,
  /** Longest time without a byte in either direction during a reply, for example because the client stopped reading. */
  silenceMs: 60_000,
  /** How often the limits are checked. */
  checkMs: 2_000,
};

declare module 'fastify' {
  interface FastifyInstance {
    /** Changes who may use the API of an instance, also for open event streams. */
    readonly changeAccess: (settings: AccessSettings) => void;
  }
}

/** Builds the HTTP server with all routes of an instance. It does not listen. */
export async function buildApp(tracker: Tracker, options: AppOptions): Promise<FastifyInstance> {
  const timeouts = { ...TIMEOUTS, ...options.timeouts };
  const parseTarget = targetParser(options.announceUrls);
  const app = fastify({
    loggerInstance: options.logger,
    logController: new LogController({ disableRequestLogging: true }),
    bodyLimit: LIMITS.bodyBytes,
    requestTimeout: timeouts.requestMs,
    keepAliveTimeout: timeouts.keepAliveMs,
    connectionTimeout: timeouts.silenceMs,
    maxRequestsPerSocket: LIMITS.requestsPerConnection,
    http: {
      maxHeaderSize: LIMITS.headerBytes,
      headersTimeout: timeouts.headersMs,
      connectionsCheckingInterval: timeouts.checkMs,
    },
    rewriteUrl: (request) => routedUrl(request, parseTarget),
    clientErrorHandler: answerUnreadable,
    // For URLs that cannot be decoded, and methods or paths that the router refuses.
    frameworkErrors: (error, request, reply) => void sendError(error, request, reply),
  });
  app.server.maxHeadersCount = LIMITS.headerCount;
  app.setValidatorCompiler(validatorCompiler);
  app.setSerializerCompiler(serializerCompiler);
  app.setErrorHandler(sendError);
  sendHarmlessJson(app);
  const events = new InstanceEvents(tracker);
  const connectOrigins = () => memberOrigins(events.cluster().members);
  const pages = new LazyPages(
    { entry: 'index.html', connectOrigins, ...(options.pages !== undefined && { root: options.pages }) },
    options.logger,
  );
  app.setNotFoundHandler(async (request, reply) => {
    const { redirectUrl } = options;
    if (redirectUrl !== undefined && request.url === '/') return reply.redirect(redirectUrl);
    await readers.checkPages(request);
    return await pages.answer(request, reply);
  });
  app.addHook('onClose', () => pages.close());
  // Accept only JSON; other types get 415. Browsers let pages of other sites send text/plain without a preflight request.
  app.removeContentTypeParser('text/plain');
  limitIdleConnections(app.server);
  const proxies = new TrustedProxies(options.trustedProxies ?? [], (message) => options.logger.warn(message));
  if (!passWebSockets(app.server, tracker, proxies)) {
    options.logger.warn(`browsers cannot announce with Node ${process.version}; use 24.9 or later`);
  }
  const clientOf = clientBehind(proxies);
  const addressOf = addressBehind(clientOf);
  const clientHosts = () => tracker.clientHosts;
  const isPrivate = () => tracker.isPrivate;
  const access = new ApiAccess({ clientHosts, localToken: options.localToken, clientOf, isPrivate }, options);
  const { tokens, hosts, readers } = access;
  /** The requests of open event streams. */
  const listeners = new Set<FastifyRequest>();
  const checkListeners = () => {
    for (const request of listeners) mayRead(request).catch(() => request.socket.destroy());
  };
  app.decorate('changeAccess', (settings: AccessSettings) => {
    access.change(settings);
    checkListeners();
  });
  let wasPrivate = tracker.isPrivate;
  const stopWatching = tracker.onStatus(() => {
    const { isPrivate } = tracker;
    if (isPrivate && !wasPrivate) checkListeners();
    wasPrivate = isPrivate;
  });
  app.addHook('onClose', async () => stopWatching());
  const countRequest = limitRequests(addressOf);
  app.addHook('onRequest', async (request, reply) => countRequest(request, reply));
  app.addHook('onRequest', async ({ method, url, headers: { origin } }, reply) => {
    reply.headers({ 'cache-control': 'no-store', 'x-content-type-options': 'nosniff' });
    // Pages of other members may read. OPTIONS is never answered, so pages of another origin can never write.
    if (origin === undefined || method !== 'GET' || !url.startsWith('/api/v1/')) return;
    if (isMemberOrigin(origin, events.cluster().members)) {
      reply.headers({ 'access-control-allow-origin': origin, vary: 'origin' });
    }
  });

  await app.register(swagger, OPENAPI);
  const mayWrite = writeAccess(access);
  const mayRead = async (request: FastifyRequest) => {
    const { host } = request.headers;
    if (!hosts.isKnown(host) && !['right', 'reader'].includes(await tokens.verdict(request))) throw unknownHost(host);
    await readers.check(request);
  };
  const { hasFullScrape = false, statsPath = '/stats' } = options;
  const dumps = new DumpSender(tracker, addressOf, readers);
  await app.register(announceRoutes(tracker, proxies, hasFullScrape ? dumps : undefined));
  const isAlwaysGzipped = options.statsGzip !== 'on-request';
  await app.register(statsRoute(tracker, { path: statsPath, hasFullScrape, isAlwaysGzipped, dumps, readers, mayRead }));
  await app.register(healthRoute(tracker));
  await app.register(identityRoute(tracker));
  await app.register(metricsRoute(tracker, mayRead));
  await app.register(async (api) => {
    api.addHook('onRequest', mayRead);
    await api.register(clusterRoutes(tracker, events, mayWrite));
    const isMember = (origin: string) => isMemberOrigin(origin, events.cluster().members);
    await api.register(eventRoutes(events, { addressOf, isMember, listeners }));
    await api.register(contentsRoutes(tracker, readers));
    await api.register(admissionRoutes(tracker, readers, mayWrite));
    await api.register(privateRoutes(tracker.users, readers, mayWrite));
    await api.register(presenceRoutes(tracker.users, mayWrite));
    await api.register(backupRoute(tracker, mayWrite));
    await api.register(settingsRoutes(tracker, { mayWrite, tokens, peerPages: options.peerPages }));
    api.get('/api/v1/openapi.json', { schema: { hide: true } }, async () => app.swagger());
  });
  await app.ready();
  return app;
}
