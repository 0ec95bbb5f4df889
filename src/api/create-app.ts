import fastify, {
  type FastifyBaseLogger,
  type FastifyError,
  type FastifyInstance,
  type FastifyServerOptions,
  LogController,
} from 'fastify';
import { serializerCompiler, validatorCompiler } from 'fastify-type-provider-zod';
import { sendHarmlessJson } from './access/harmless-replies.ts';
import { sendError } from './api-errors.ts';
import { LIMITS } from './http-server.ts';

export interface CreateAppOptions extends Pick<FastifyServerOptions, 'rewriteUrl'> {
  /** Returns the error to send instead of one that a route threw. */
  readonly translate?: (error: FastifyError) => FastifyError;
}

/**
 * Creates a Fastify without routes, with the rules that all our replies follow. It gets its requests from a `LazyApp`.
 * Its own logger and compilers are replaced here, so it never loads pino and ajv; the bundles do not contain them.
 */
export function createApp(logger: FastifyBaseLogger, options: CreateAppOptions = {}): FastifyInstance {
  const { translate = (error) => error, ...routing } = options;
  const app = fastify({
    ...routing,
    childLoggerFactory: (_parent, fields) => logger.child(fields),
    logController: new LogController({ disableRequestLogging: true }),
    schemaController: {
      compilersFactory: {
        buildValidator: (() => validatorCompiler) as never,
        buildSerializer: (() => serializerCompiler) as never,
      },
    },
    // Our plugins wait for nothing, and a process that is paused while it builds them has not failed.
    pluginTimeout: 0,
    bodyLimit: LIMITS.bodyBytes,
    // For URLs that cannot be decoded, and methods or paths that the router refuses.
    frameworkErrors: (error, request, reply) => void sendError(error, request, reply),
  });
  app.setValidatorCompiler(validatorCompiler);
  app.setSerializerCompiler(serializerCompiler);
  app.setErrorHandler((error: FastifyError, request, reply) => sendError(translate(error), request, reply));
  sendHarmlessJson(app);
  // Accept only JSON; other types get 415. Browsers let pages of other sites send text/plain without a preflight request.
  app.removeContentTypeParser('text/plain');
  app.addHook('onRequest', async (_request, reply) => {
    reply.headers({ 'cache-control': 'no-store', 'x-content-type-options': 'nosniff' });
  });
  return app;
}
