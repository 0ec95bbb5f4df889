import type { FastifyDynamicSwaggerOptions, SwaggerTransformObject } from '@fastify/swagger';
import { jsonSchemaTransform, jsonSchemaTransformObject } from 'fastify-type-provider-zod';

/** Options for generating the OpenAPI document from the zod schemas of the routes. */
export const OPENAPI: FastifyDynamicSwaggerOptions = {
  openapi: {
    openapi: '3.1.0',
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
          description:
            'Required for changes, backups and the present clients of users. If the instance has no admin token, only the user who runs it has these rights, on the same machine',
        },
      },
    },
  },
  transform: jsonSchemaTransform,
  transformObject: (document) => withoutInputVariants(jsonSchemaTransformObject(document)),
};

/** Removes the duplicates of named schemas that are generated for requests; no request uses a named schema. */
function withoutInputVariants(document: ReturnType<SwaggerTransformObject>): ReturnType<SwaggerTransformObject> {
  const schemas = ('components' in document && document.components?.schemas) || {};
  for (const name of Object.keys(schemas)) if (name.endsWith('Input')) delete schemas[name];
  return document;
}
