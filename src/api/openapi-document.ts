import swagger, { type FastifyDynamicSwaggerOptions, type SwaggerTransformObject } from '@fastify/swagger';
import type { FastifyBaseLogger, RouteOptions } from 'fastify';
import { jsonSchemaTransform, jsonSchemaTransformObject } from 'fastify-type-provider-zod';
import { createApp } from './create-app.ts';

/** The parts of an OpenAPI document that no route contributes. */
export type ApiDescription = NonNullable<FastifyDynamicSwaggerOptions['openapi']>;

/** Generates the OpenAPI document from the zod schemas of the routes. */
export async function openApiDocument(
  routes: readonly RouteOptions[],
  description: ApiDescription,
  logger: FastifyBaseLogger,
): Promise<object> {
  // Swagger learns of routes only while they are added, so they are added again, to an app that never gets a request.
  const app = createApp(logger);
  await app.register(swagger, {
    openapi: { openapi: '3.1.0', ...description },
    transform: jsonSchemaTransform,
    transformObject: (document) => withoutInputVariants(jsonSchemaTransformObject(document)),
  });
  for (const { method, url, schema = {}, handler } of routes) {
    // Fastify has derived these from the GET routes, and does so again.
    if (method !== 'HEAD') app.route({ method, url, schema, handler });
  }
  await app.ready();
  return app.swagger();
}

/** Removes the duplicates of named schemas that are generated for requests; no request uses a named schema. */
function withoutInputVariants(document: ReturnType<SwaggerTransformObject>): ReturnType<SwaggerTransformObject> {
  const schemas = ('components' in document && document.components?.schemas) || {};
  for (const name of Object.keys(schemas)) if (name.endsWith('Input')) delete schemas[name];
  return document;
}
