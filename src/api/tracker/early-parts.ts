import type { FastifyBaseLogger } from 'fastify';
import { TrustedProxies } from '../../net/proxies/trusted-proxies.ts';
import type { Tracker } from '../../tracker/tracker.ts';
import type { HttpsHealth } from '../tls/https-health.ts';
import { ClusterRules } from './access/cluster-rules.ts';
import type { AccessSettings } from './access/member-rules.ts';
import type { ApiSettings } from './api-settings.ts';
import { InstanceEvents } from './instance-events.ts';

export interface EarlyPartsOptions extends ApiSettings, AccessSettings {
  /** Receives starts, stops and faults, but no requests. */
  readonly logger: FastifyBaseLogger;
}

/** The parts of the API that work before its routes are loaded. */
export interface EarlyParts {
  /** The first page shows what happened before it was opened. */
  readonly events: InstanceEvents;
  /** The other members need this instance's rules before anybody asks it. */
  readonly rules: ClusterRules;
  /** WebSockets need no route. */
  readonly proxies: TrustedProxies;
  /** Undefined without a certificate. */
  readonly https: HttpsHealth | undefined;
}

export function earlyParts(tracker: Tracker, options: EarlyPartsOptions, https?: HttpsHealth): EarlyParts {
  const { logger, trustedProxies } = options;
  const rules = new ClusterRules(tracker, options);
  const proxies = new TrustedProxies(trustedProxies, (message) => logger.warn(message));
  return { events: new InstanceEvents(tracker, https), rules, proxies, https };
}
