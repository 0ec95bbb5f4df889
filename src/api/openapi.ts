import type { FastifyBaseLogger, FastifyInstance, RouteOptions } from 'fastify';
import type { ApiDescription } from './openapi-document.ts';

export const OPENAPI_PATH = '/api/v1/openapi.json';

/**
 * Notes the routes that `app` gets from now on. Returns a function for their OpenAPI document, which loads Swagger at its first call.
 */
export function describeRoutes(
  app: FastifyInstance,
  description: ApiDescription,
  logger: FastifyBaseLogger,
): () => Promise<object> {
  const routes: RouteOptions[] = [];
  app.addHook('onRoute', (route) => void routes.push(route));
  let document: Promise<object> | undefined;
  return async () => {
    const { openApiDocument } = await import('./openapi-document.ts');
    document ??= openApiDocument(routes, description, logger);
    return await document;
  };
}
