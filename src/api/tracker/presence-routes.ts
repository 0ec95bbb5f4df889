import type { FastifyPluginAsyncZod } from 'fastify-type-provider-zod';
import { clientNameOf } from '../../bittorrent/client-name.ts';
import type { PresentClient } from '../../tracker/base/user-records.ts';
import type { PrivateApi } from '../../tracker/db-manager/users/private-api.ts';
import { ApiError } from '../api-errors.ts';
import {
  type Client,
  ClientSelectionSchema,
  ClientsFeedSchema,
  ClientsSchema,
  ContentClientsQuerySchema,
  FeedQuerySchema,
  UserClientsQuerySchema,
  UserParamsSchema,
} from '../private-schemas.ts';
import { ErrorSchema, Sha1ParamsSchema } from '../schemas.ts';
import { CHANGE_REPLIES, REFUSALS, tags } from './private-routes.ts';

const READ_REFUSALS = { ...REFUSALS, 409: ErrorSchema };

/** The present clients of a private tracker. */
export function presenceRoutes(users: PrivateApi): FastifyPluginAsyncZod {
  return async (app) => {
    app.route({
      method: 'GET',
      url: '/api/v1/users/:id/clients',
      schema: {
        operationId: 'listClientsOfUser',
        tags,
        summary: 'List the present clients of a user, with their addresses',
        params: UserParamsSchema,
        querystring: UserClientsQuerySchema,
        response: { 200: ClientsSchema, 404: ErrorSchema, ...READ_REFUSALS },
      },
      handler: async ({ params: { id }, query }) => {
        const page = await users.ask('clientsOfUser', id, query);
        if (page === undefined) throw new ApiError(404, 'NOT_FOUND', `there is no user ${id}`);
        return withNames(page);
      },
    });

    app.route({
      method: 'GET',
      url: '/api/v1/contents/:sha1/clients',
      schema: {
        operationId: 'listClientsOfContent',
        tags,
        summary: 'List the present clients of a content, with their users and addresses',
        params: Sha1ParamsSchema,
        querystring: ContentClientsQuerySchema,
        response: { 200: ClientsSchema, ...READ_REFUSALS },
      },
      handler: async ({ params: { sha1 }, query }) => withNames(await users.ask('clientsOfContent', sha1, query)),
    });

    app.route({
      method: 'GET',
      url: '/api/v1/clients',
      schema: {
        operationId: 'readClients',
        tags,
        summary: 'Read the feed of the clients that have arrived, announced or left since a cursor',
        querystring: FeedQuerySchema,
        response: { 200: ClientsFeedSchema, ...READ_REFUSALS },
      },
      handler: async ({ query }) => {
        const page = await users.ask('clientsFeed', query);
        return { ...page, pairs: page.pairs.map(withNames) };
      },
    });

    app.route({
      method: 'POST',
      url: '/api/v1/users/:id/clients/remove',
      schema: {
        operationId: 'removeClients',
        tags,
        summary:
          'Remove ghosts: all present clients of a user, or some. One that is alive returns with its next announce',
        params: UserParamsSchema,
        body: ClientSelectionSchema,
        response: { ...CHANGE_REPLIES, 404: ErrorSchema },
      },
      handler: async ({ params: { id }, body }, reply) => {
        await users.change({ removeClients: { user: id, ...body } });
        return reply.status(204).send();
      },
    });
  };
}

function withNames<Page extends { clients: PresentClient[] }>(
  page: Page,
): Omit<Page, 'clients'> & { clients: Client[] } {
  const clients = page.clients.map((each) => ({ ...each, client: clientNameOf(Buffer.from(each.peerId, 'hex')) }));
  return { ...page, clients };
}
