import type { FastifyInstance } from 'fastify';
import { targetParser } from '../../bittorrent/announce-shapes.ts';
import type { Tracker } from '../../tracker/tracker.ts';
import { addressBehind } from '../access/client-address.ts';
import { limitRequests } from '../access/request-limits.ts';
import { createApp } from '../create-app.ts';
import { lazyPages } from '../lazy-pages.ts';
import { metricsRoute } from '../metrics/metrics.ts';
import { describeRoutes, OPENAPI_PATH } from '../openapi.ts';
import type { ApiDescription } from '../openapi-document.ts';
import { callerRoute, type Run } from './access/caller-route.ts';
import { Guard } from './access/guard.ts';
import { isMemberOrigin } from './access/member-origins.ts';
import { allowOtherOrigins } from './access/other-origins.ts';
import { admissionRoutes } from './admission-routes.ts';
import { announceRoutes, routedUrl } from './announce-routes.ts';
import { backupRoute } from './backup-route.ts';
import { catalogueRoutes } from './catalogue/catalogue-routes.ts';
import { ClusterLinks } from './catalogue/cluster-links.ts';
import { downloadsRoutes } from './catalogue/downloads-routes.ts';
import { publicRoutes } from './catalogue/public-routes.ts';
import { clusterRoutes } from './cluster-routes.ts';
import { contentsRoutes } from './contents-routes.ts';
import { type EarlyPartsOptions, earlyParts } from './early-parts.ts';
import { eventRoutes } from './event-routes.ts';
import { healthRoute } from './health-route.ts';
import { identityRoute } from './identity-route.ts';
import { inspectionRoutes } from './inspection-routes.ts';
import { presenceRoutes } from './presence-routes.ts';
import { privateRoutes } from './private-routes.ts';
import { settingsRoutes } from './settings-routes.ts';
import { DumpSender } from './stats/send-dump.ts';
import { statsRoute } from './stats/stats-route.ts';

export interface AppOptions extends EarlyPartsOptions {
  /** An admin token for the commands of the instance's user, and the file in which they find it (net/run-file.ts). */
  readonly run?: Run | undefined;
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
        description: 'Allows everything. Required for changes, and for reading users, backups and the admission lists',
      },
      viewerToken: {
        type: 'http',
        scheme: 'bearer',
        description: 'Allows reading the contents, their peers and the state of the cluster from anywhere',
      },
    },
  },
};

/** Builds all routes of an instance. */
export async function buildApp(
  tracker: Tracker,
  options: AppOptions,
  { events, rules, proxies, https } = earlyParts(tracker, options),
): Promise<FastifyInstance> {
  const { logger, redirectUrl, run, hasFullScrape, statsPath, peerPages } = options;
  const parseTarget = targetParser(options.announceUrls);
  const app = createApp(logger, { rewriteUrl: (request) => routedUrl(request, parseTarget) });
  const sendPage = lazyPages(app, { entry: 'index.html', root: options.pages }, logger);
  app.setNotFoundHandler(async (request, reply) => {
    if (redirectUrl !== undefined && request.url === '/') return reply.redirect(redirectUrl);
    return sendPage(request, reply);
  });
  app.addHook('preHandler', async (_request, { raw }) => {
    // Large tables may need minutes, and have a time limit of their own. Only silence during a reply ends the connection.
    raw.on('timeout', () => raw.headersSent && raw.destroy());
  });
  const addressOf = addressBehind(proxies);
  const countRequest = limitRequests(addressOf);
  app.addHook('onRequest', async (request, reply) => {
    // That route has a limit of its own.
    if (request.routeOptions.url !== '/announce') countRequest(request, reply);
  });

  const clientHosts = () => tracker.clientHosts;
  const guard = new Guard({ rules, runToken: run?.token, proxies, clientHosts, addressOf, statsPath });
  // This comes first, so that the page of another instance can read a refusal.
  const isWelcome = allowOtherOrigins(app, guard, (origin) => isMemberOrigin(origin, tracker.status().members));
  guard.protect(app);

  const openApi = describeRoutes(app, DESCRIPTION, logger);
  const dumps = new DumpSender(tracker, addressOf, (request) => guard.require(request, 'viewer'));
  const isAlwaysGzipped = options.statsGzip === 'always';
  const fullScrapes = hasFullScrape ? dumps : undefined;
  await app.register(announceRoutes(tracker, { proxies, fullScrapes, callerOf: (request) => guard.callerOf(request) }));
  await app.register(statsRoute(tracker, { path: statsPath, isAlwaysGzipped, dumps, guard }));
  await app.register(healthRoute(tracker));
  await app.register(identityRoute(tracker));
  await app.register(callerRoute(guard, run));
  await app.register(metricsRoute(tracker, https));
  await app.register(clusterRoutes(tracker, events));
  await app.register(eventRoutes(events, { addressOf, guard, isWelcome }));
  await app.register(contentsRoutes(tracker, guard));
  const links = new ClusterLinks(tracker, events);
  await app.register(publicRoutes(tracker, links, guard));
  await app.register(catalogueRoutes(tracker, links, guard));
  await app.register(downloadsRoutes(tracker, guard));
  await app.register(inspectionRoutes(tracker));
  await app.register(admissionRoutes(tracker));
  await app.register(privateRoutes(tracker));
  await app.register(presenceRoutes(tracker.users));
  await app.register(backupRoute(tracker, rules));
  await app.register(settingsRoutes(tracker, { guard, rules, peerPages }));
  app.get(OPENAPI_PATH, { schema: { hide: true } }, openApi);
  await app.ready();
  return app;
}
