import type { FastifyInstance, FastifyRequest } from 'fastify';
import { targetParser } from '../../bittorrent/announce-shapes.ts';
import { addressKind } from '../../net/address-kind.ts';
import type { Tracker } from '../../tracker/tracker.ts';
import { type AccessSettings, ApiAccess } from '../access/api-access.ts';
import { addressBehind, clientBehind } from '../access/client-address.ts';
import { unknownHost } from '../access/host-names.ts';
import { limitRequests } from '../access/request-limits.ts';
import { writeAccess } from '../access/write-access.ts';
import { createApp } from '../create-app.ts';
import { lazyPages } from '../lazy-pages.ts';
import { metricsRoute } from '../metrics/metrics.ts';
import { describeRoutes, OPENAPI_PATH } from '../openapi.ts';
import type { ApiDescription } from '../openapi-document.ts';
import { admissionRoutes } from './admission-routes.ts';
import { announceRoutes, routedUrl } from './announce-routes.ts';
import { backupRoute } from './backup-route.ts';
import { clusterRoutes } from './cluster-routes.ts';
import { contentsRoutes } from './contents-routes.ts';
import { type EarlyPartsOptions, earlyParts } from './early-parts.ts';
import { eventRoutes } from './event-routes.ts';
import { healthRoute } from './health-route.ts';
import { identityRoute } from './identity-route.ts';
import { inspectionRoutes } from './inspection-routes.ts';
import { isMemberOrigin, memberOrigins } from './member-origins.ts';
import { presenceRoutes } from './presence-routes.ts';
import { privateRoutes } from './private-routes.ts';
import { settingsRoutes } from './settings-routes.ts';
import { DumpSender } from './stats/send-dump.ts';
import { statsRoute } from './stats/stats-route.ts';

export interface AppOptions extends AccessSettings, EarlyPartsOptions {
  /** Accepted like the admin token, for programs and pages of the same user (`local-token.ts`). */
  readonly localToken?: string | undefined;
  /** Folder with the built pages, for tests. */
  readonly pages?: string | undefined;
}

const DESCRIPTION: ApiDescription = {
  info: {
    title: 'Swarmkeeper',
    version: '1',
    description:
      'Read the state of a tracker cluster and its contents through one of its instances, and change its settings.',
  },
  components: {
    securitySchemes: {
      adminToken: {
        type: 'http',
        scheme: 'bearer',
        description:
          'Required for changes, backups and the present clients of users. If the instance has no admin token, only the user who runs it has these rights, on the same machine',
      },
    },
  },
};

declare module 'fastify' {
  interface FastifyInstance {
    /** Changes who may use the API of an instance, also for open event streams. */
    readonly changeAccess: (settings: AccessSettings) => void;
  }
}

/** Builds all routes of an instance. */
export async function buildApp(
  tracker: Tracker,
  options: AppOptions,
  { events, proxies, https } = earlyParts(tracker, options),
): Promise<FastifyInstance> {
  const { logger, redirectUrl } = options;
  const parseTarget = targetParser(options.announceUrls);
  const app = createApp(logger, { rewriteUrl: (request) => routedUrl(request, parseTarget) });
  const connectOrigins = () => memberOrigins(events.cluster().members);
  const sendPage = lazyPages(
    app,
    { entry: 'index.html', connectOrigins, ...(options.pages !== undefined && { root: options.pages }) },
    logger,
  );
  app.setNotFoundHandler(async (request, reply) => {
    if (redirectUrl !== undefined && request.url === '/') return reply.redirect(redirectUrl);
    await readers.checkPages(request);
    return sendPage(request, reply);
  });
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
  app.addHook('preHandler', async (_request, { raw }) => {
    // Large tables may need minutes, and have a time limit of their own. Only silence during a reply ends the connection.
    raw.on('timeout', () => raw.headersSent && raw.destroy());
  });
  const countRequest = limitRequests(addressOf);
  app.addHook('onRequest', async (request, reply) => {
    // That route has a limit of its own.
    if (request.routeOptions.url !== '/announce') countRequest(request, reply);
  });
  app.addHook('onRequest', async ({ method, url, headers: { origin } }, reply) => {
    // Pages of other members may read. OPTIONS is never answered, so pages of another origin can never write.
    if (origin === undefined || method !== 'GET' || !url.startsWith('/api/v1/')) return;
    if (isMemberOrigin(origin, events.cluster().members)) {
      reply.headers({ 'access-control-allow-origin': origin, vary: 'origin' });
    }
  });

  const openApi = describeRoutes(app, DESCRIPTION, logger);
  const mayWrite = writeAccess(access);
  const mayRead = async (request: FastifyRequest) => {
    const { host } = request.headers;
    if (!hosts.isKnown(host) && !['right', 'reader'].includes(await tokens.verdict(request))) throw unknownHost(host);
    await readers.check(request);
  };
  /** How the members were started is no secret, but their paths and options are of no use to strangers on the internet. */
  const isInsider = async (request: FastifyRequest) => {
    const client = clientOf(request) ?? '';
    const isNear = addressKind(client) === 'loopback' || addressKind(client) === 'private';
    const isMember = client !== '' && tracker.status().members.some(({ address }) => address === client);
    return isNear || isMember || (await readers.isTrusted(request));
  };
  const { hasFullScrape, statsPath } = options;
  const dumps = new DumpSender(tracker, addressOf, readers);
  await app.register(announceRoutes(tracker, proxies, hasFullScrape ? dumps : undefined));
  const isAlwaysGzipped = options.statsGzip === 'always';
  await app.register(statsRoute(tracker, { path: statsPath, hasFullScrape, isAlwaysGzipped, dumps, readers, mayRead }));
  await app.register(healthRoute(tracker));
  await app.register(identityRoute(tracker));
  await app.register(metricsRoute(tracker, https, mayRead));
  await app.register(async (api) => {
    api.addHook('onRequest', mayRead);
    await api.register(clusterRoutes(tracker, events, mayWrite, isInsider));
    const isMember = (origin: string) => isMemberOrigin(origin, events.cluster().members);
    await api.register(eventRoutes(events, { addressOf, isMember, isInsider, listeners }));
    await api.register(contentsRoutes(tracker, readers));
    await api.register(inspectionRoutes(tracker, readers));
    await api.register(admissionRoutes(tracker, readers, mayWrite));
    await api.register(privateRoutes(tracker.users, readers, mayWrite));
    await api.register(presenceRoutes(tracker.users, mayWrite));
    await api.register(backupRoute(tracker, mayWrite));
    await api.register(settingsRoutes(tracker, { mayWrite, tokens, peerPages: options.peerPages }));
    api.get(OPENAPI_PATH, { schema: { hide: true } }, openApi);
  });
  await app.ready();
  return app;
}
