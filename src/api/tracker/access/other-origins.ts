import type { FastifyInstance, FastifyRequest } from 'fastify';
import type { Guard } from './guard.ts';

/** How long a browser may remember the answer to a preflight request, in seconds. Chromium allows no more. */
const PREFLIGHT_SECONDS = 7_200;

/**
 * Lets the pages of other instances use the API here, because they switch to this one when their own dies (CORS). A page with a valid
 * token may have any origin. Without one, a page of another site could borrow the address of a viewer, so its origin must be a member's.
 * @returns a function that tells whether the page that sent a request may read the reply
 */
export function allowOtherOrigins(
  app: FastifyInstance,
  guard: Guard,
  isMember: (origin: string) => boolean,
): (request: FastifyRequest) => boolean {
  const isWelcome = (request: FastifyRequest) => {
    const { origin } = request.headers;
    return origin !== undefined && (isMember(origin) || guard.callerOf(request).token === 'right');
  };
  app.addHook('onRequest', async (request, reply) => {
    if (!request.url.startsWith('/api/v1/') || !isWelcome(request)) return;
    reply.headers({ 'access-control-allow-origin': request.headers.origin, vary: 'origin' });
  });
  // A preflight request never has the token. Allowing it gives nothing away, because every change needs one.
  app.options('/api/v1/*', { schema: { hide: true } }, (_request, reply) =>
    reply
      .status(204)
      .headers({
        'access-control-allow-origin': '*',
        'access-control-allow-methods': 'GET, POST, PUT, DELETE',
        'access-control-allow-headers': 'authorization, content-type',
        'access-control-max-age': PREFLIGHT_SECONDS,
      })
      .send(),
  );
  return isWelcome;
}
