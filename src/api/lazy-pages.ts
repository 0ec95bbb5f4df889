import type { FastifyBaseLogger, FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { sendNotFound } from './api-errors.ts';
import { createApp } from './create-app.ts';
import { LazyApp } from './lazy-app.ts';
import type { PagesOptions } from './pages.ts';

/**
 * Returns a handler for requests without a route of their own, which serves the pages until `app` closes. They load with the first such
 * request, because most users of the API never show a page.
 */
export function lazyPages(
  app: FastifyInstance,
  options: PagesOptions,
  logger: FastifyBaseLogger,
): (request: FastifyRequest, reply: FastifyReply) => FastifyReply {
  const lazy = new LazyApp(() => load(options, logger), logger);
  app.addHook('onClose', () => lazy.close());
  return (request, reply) => {
    if (request.url.startsWith('/api/') || (request.method !== 'GET' && request.method !== 'HEAD')) {
      return sendNotFound(request, reply);
    }
    reply.hijack();
    lazy.answer(request.raw, reply.raw);
    return reply;
  };
}

async function load(options: PagesOptions, logger: FastifyBaseLogger): Promise<FastifyInstance> {
  const { pages } = await import('./pages.ts');
  const app = createApp(logger);
  app.setNotFoundHandler(sendNotFound);
  await app.register(pages(options));
  await app.ready();
  return app;
}
