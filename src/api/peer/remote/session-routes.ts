import { finished } from 'node:stream';
import type { FastifyPluginAsyncZod } from 'fastify-type-provider-zod';
import { z } from 'zod';
import { Queue } from '../../../runtime/queue.ts';
import { senderOf } from '../../access/client-address.ts';
import { refuseForeignPages } from '../../access/foreign-pages.ts';
import { WrongTries } from '../../access/wrong-tries.ts';
import { ApiError } from '../../api-errors.ts';
import { TIMEOUTS } from '../../http-server.ts';
import { LONGEST_PASSWORD, type StoredPassword } from './password.ts';
import type { Sessions } from './sessions.ts';

export const SESSION_ROUTE = '/api/v1/session';
/** Maximum number of passwords that wait to be checked. Each check takes a tenth of a second and 32 MiB. */
const MAX_WAITING = 8;

const SignInSchema = z.object({ password: z.string().max(LONGEST_PASSWORD) });

/**
 * Lets people on other machines sign in with the password, and sign out.
 * @param bodyMs time for the password to arrive. Other requests may take any time, but strangers can send only this one
 */
export function sessionRoutes(
  password: StoredPassword,
  sessions: Sessions,
  bodyMs = TIMEOUTS.requestMs,
): FastifyPluginAsyncZod {
  const tries = new WrongTries();
  let waiting = 0;
  const checks = new Queue();
  /** Checks one password at a time. */
  const check = async (attempt: string): Promise<boolean> => {
    if (waiting === MAX_WAITING) throw new ApiError(503, 'OVERLOADED', 'too many people are signing in; try again');
    waiting++;
    return await checks.run(() => password.matches(attempt)).finally(() => waiting--);
  };
  return async (app) => {
    app.route({
      method: 'POST',
      url: SESSION_ROUTE,
      schema: { operationId: 'signIn', summary: 'Sign in from another machine', body: SignInSchema },
      onRequest: async ({ raw }) => {
        const timer = setTimeout(() => raw.destroy(), bodyMs);
        finished(raw, () => clearTimeout(timer));
      },
      handler: async (request, reply) => {
        refuseForeignPages(request);
        const address = senderOf(request);
        if (tries.isBlocked(address)) {
          throw new ApiError(429, 'TOO_MANY_TRIES', 'your address has sent too many wrong passwords; wait a minute');
        }
        // Counted before the check, so that simultaneous attempts are limited too.
        tries.count(address);
        if (!(await check(request.body.password))) throw new ApiError(401, 'WRONG_PASSWORD', 'the password is wrong');
        tries.forget(address);
        return reply.status(204).header('set-cookie', sessions.start(request)).send();
      },
    });

    app.route({
      method: 'DELETE',
      url: SESSION_ROUTE,
      schema: { operationId: 'signOut', summary: 'Sign out' },
      handler: async (request, reply) => reply.status(204).header('set-cookie', sessions.end(request)).send(),
    });
  };
}
