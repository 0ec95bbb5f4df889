import type { FastifyPluginAsyncZod } from 'fastify-type-provider-zod';
import { z } from 'zod';
import { hashPasskey } from '../../tracker/answering/users/passkeys.ts';
import type { Tracker } from '../../tracker/tracker.ts';
import { ApiError } from '../api-errors.ts';
import {
  ContentsChangeSchema,
  FactorsPageSchema,
  FeedQuerySchema,
  FeedSchema,
  Sha1PageQuerySchema,
  SiteChangeSchema,
  SiteSchema,
  TotalsChangesSchema,
  UserDetailSchema,
  UserParamsSchema,
  UserQuerySchema,
  UsersChangeSchema,
  UsersQuerySchema,
  UsersSchema,
} from '../private-schemas.ts';
import { ErrorSchema } from '../schemas.ts';

export const tags = ['private'];
export const REFUSALS = { 400: ErrorSchema, 503: ErrorSchema };
export const CHANGE_REPLIES = {
  204: z.void().meta({ description: 'The whole change is durable' }),
  409: ErrorSchema,
  ...REFUSALS,
};
/** Enough for the longest change, with indentation. */
const bodyLimit = 512 << 10;

/** The routes of a private tracker. */
export function privateRoutes(tracker: Tracker): FastifyPluginAsyncZod {
  const { users } = tracker;
  return async (app) => {
    app.route({
      method: 'GET',
      url: '/api/v1/site',
      schema: {
        operationId: 'getSite',
        tags,
        summary: 'Get the settings of a private tracker',
        response: { 200: SiteSchema, ...REFUSALS },
      },
      handler: async () => {
        const site = await users.ask('site');
        return {
          ...site,
          clientPrefixes: [...site.clientPrefixes],
          deniedClientPrefixes: [...site.deniedClientPrefixes],
        };
      },
    });

    app.route({
      method: 'POST',
      url: '/api/v1/site',
      bodyLimit,
      schema: {
        operationId: 'changeSite',
        tags,
        summary: 'Make the tracker private or open, or change its factors and rules; missing fields keep their values',
        body: SiteChangeSchema,
        response: CHANGE_REPLIES,
      },
      handler: async ({ body }, reply) => {
        await users.change({ site: body });
        return reply.status(204).send();
      },
    });

    app.route({
      method: 'GET',
      url: '/api/v1/site/contents',
      schema: {
        operationId: 'listContentFactors',
        tags,
        summary: 'List the contents that have factors or a second hash, or are removed',
        querystring: Sha1PageQuerySchema,
        response: { 200: FactorsPageSchema, ...REFUSALS },
      },
      handler: ({ query }) => users.ask('factors', query),
    });

    app.route({
      method: 'POST',
      url: '/api/v1/site/contents',
      bodyLimit,
      schema: {
        operationId: 'changeSiteContents',
        tags,
        summary: 'Register and remove contents, and set their factors and second hashes',
        body: ContentsChangeSchema,
        response: CHANGE_REPLIES,
      },
      handler: async ({ body: { contents, remove, reason } }, reply) => {
        if (remove?.length) await requireEffectiveRemoval(tracker);
        await users.change({ contents, removeContents: remove, removalReason: reason });
        return reply.status(204).send();
      },
    });

    app.route({
      method: 'GET',
      url: '/api/v1/users',
      schema: {
        operationId: 'listUsers',
        tags,
        summary: 'List the users with their totals, ordered by ID',
        querystring: UsersQuerySchema,
        response: { 200: UsersSchema, ...REFUSALS },
      },
      handler: ({ query }) => users.ask('users', query),
    });

    app.route({
      method: 'POST',
      url: '/api/v1/users',
      bodyLimit,
      schema: {
        operationId: 'changeUsers',
        tags,
        summary: 'Create, change and delete users, and set or revoke their passkeys',
        body: UsersChangeSchema,
        response: CHANGE_REPLIES,
      },
      handler: async ({ body }, reply) => {
        const hashed = body.users?.map(({ passkey, ...user }) => ({
          ...user,
          keyHash: typeof passkey === 'string' ? hashPasskey(passkey) : passkey,
        }));
        await users.change({ users: hashed, removeUsers: body.remove });
        return reply.status(204).send();
      },
    });

    app.route({
      method: 'GET',
      url: '/api/v1/users/:id',
      schema: {
        operationId: 'getUser',
        tags,
        summary: 'Get one user, with the totals for each content',
        params: UserParamsSchema,
        querystring: UserQuerySchema,
        response: { 200: UserDetailSchema, 404: ErrorSchema, ...REFUSALS },
      },
      handler: async ({ params: { id }, query }) => {
        const user = await users.ask('user', id, query);
        if (user === undefined) throw new ApiError(404, 'NOT_FOUND', `there is no user ${id}`);
        return user;
      },
    });

    app.route({
      method: 'GET',
      url: '/api/v1/totals',
      schema: {
        operationId: 'readTotals',
        tags,
        summary: 'Read the feed of the totals that have changed since a cursor',
        querystring: FeedQuerySchema,
        response: { 200: FeedSchema, 409: ErrorSchema, ...REFUSALS },
      },
      handler: ({ query }) => users.ask('feed', query),
    });

    app.route({
      method: 'POST',
      url: '/api/v1/totals',
      bodyLimit,
      schema: {
        operationId: 'changeTotals',
        tags,
        summary: 'Correct totals, and set the factors of one user in one content, as for a freeleech token',
        body: TotalsChangesSchema,
        response: { ...CHANGE_REPLIES, 404: ErrorSchema },
      },
      handler: async ({ body: { totals } }, reply) => {
        await users.change({ totals });
        return reply.status(204).send();
      },
    });
  };
}

/** A member of feature level 5, which shares no rules, refuses a removed content only in the mode `allow`. @throws {ApiError} OLD_MEMBERS */
async function requireEffectiveRemoval(tracker: Tracker): Promise<void> {
  if (!tracker.status().members.some(({ alive, rules }) => alive && rules === undefined)) return;
  if ((await tracker.admission({ list: 'allow', limit: 1 })).mode === 'allow') return;
  throw new ApiError(
    409,
    'OLD_MEMBERS',
    'an instance that is not upgraded would still serve a removed content; upgrade all instances first, or use the deny-list',
  );
}
