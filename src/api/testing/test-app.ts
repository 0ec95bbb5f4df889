import type { InjectOptions } from 'fastify';
import { type MemoryTracker, OPERATOR_TOKEN } from '../../../test/harness/memory-tracker.ts';
import { Logger, SILENT } from '../../runtime/logger.ts';
import { API_DEFAULTS } from '../tracker/api-settings.ts';
import { type AppOptions, buildApp } from '../tracker/app.ts';

/** The headers of an administrator. */
export const AS_OPERATOR = { authorization: `Bearer ${OPERATOR_TOKEN}` };

/** Serves the API of a tracker in memory, without a socket. */
export async function appOf(tracker: MemoryTracker, options: Partial<AppOptions> = {}) {
  const app = await buildApp(tracker, { ...API_DEFAULTS, logger: new Logger(SILENT), ...options });
  return Object.assign(app, { [Symbol.asyncDispose]: () => app.close() });
}

/** Does the same, but every request has the operator's token. */
export async function operatorsAppOf(tracker: MemoryTracker, options: Partial<AppOptions> = {}) {
  const app = await appOf(tracker, options);
  const inject = (request: string | InjectOptions) => {
    const { headers, ...rest } = typeof request === 'string' ? ({ url: request } as InjectOptions) : request;
    return app.inject({ ...rest, headers: { ...AS_OPERATOR, ...headers } });
  };
  return { inject, [Symbol.asyncDispose]: () => app.close() };
}
