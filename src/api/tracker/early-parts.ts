import type { FastifyBaseLogger } from 'fastify';
import { TrustedProxies } from '../../net/proxies/trusted-proxies.ts';
import type { Tracker } from '../../tracker/tracker.ts';
import type { HttpsHealth } from '../tls/https-health.ts';
import type { ApiSettings } from './api-settings.ts';
import { InstanceEvents } from './instance-events.ts';

export interface EarlyPartsOptions extends ApiSettings {
  /** Receives starts, stops and faults, but no requests. */
  readonly logger: FastifyBaseLogger;
}

/** The parts of the API that work before its routes are loaded. */
export interface EarlyParts {
  /** The first page shows what happened before it was opened. */
  readonly events: InstanceEvents;
  /** WebSockets need no route. */
  readonly proxies: TrustedProxies;
  /** Undefined without a certificate. */
  readonly https: HttpsHealth | undefined;
}

export function earlyParts(
  tracker: Tracker,
  { logger, trustedProxies }: EarlyPartsOptions,
  https?: HttpsHealth,
): EarlyParts {
  const proxies = new TrustedProxies(trustedProxies, (message) => logger.warn(message));
  return { events: new InstanceEvents(tracker, https), proxies, https };
}
