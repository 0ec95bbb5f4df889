import type { FastifyPluginAsyncZod } from 'fastify-type-provider-zod';
import { z } from 'zod';
import type { Tracker } from '../../../tracker/tracker.ts';
import type { Guard } from '../access/guard.ts';
import type { ClusterLinks } from './cluster-links.ts';
import type { PublicCatalogue } from './public-catalogue.ts';

const MAX_TEXT = 200;
const text = z.string().max(MAX_TEXT).default('');
const FileQuerySchema = z.object({ passkey: text });
const PageQuerySchema = FileQuerySchema.extend({
  search: text,
  page: z.coerce.number().int().min(1).max(1e6).default(1),
});
const ChangesQuerySchema = FileQuerySchema.extend({ after: text });

/** What strangers get of the catalogue. Its libraries load with the first visitor. */
export function publicRoutes(tracker: Tracker, links: ClusterLinks, guard: Guard): FastifyPluginAsyncZod {
  let loading: Promise<PublicCatalogue> | undefined;
  const loaded = () => {
    loading ??= import('./public-catalogue.ts').then(
      ({ PublicCatalogue }) => new PublicCatalogue(tracker, links, guard),
    );
    return loading;
  };
  return async (app) => {
    app.get('/torrents', { schema: { hide: true } }, ({ url }, reply) =>
      reply.redirect(url.replace(/^[^?]*/, 'torrents/')),
    );
    app.get('/torrents/', { schema: { hide: true, querystring: PageQuerySchema } }, async (request, reply) =>
      (await loaded()).page(request, reply, request.query),
    );
    app.get('/torrents/feed.xml', { schema: { hide: true, querystring: FileQuerySchema } }, async (request, reply) =>
      (await loaded()).feed(request, reply, request.query.passkey),
    );
    app.get(
      '/torrents/changes.json',
      { schema: { hide: true, querystring: ChangesQuerySchema } },
      async (request, reply) => (await loaded()).changes(request, reply, request.query),
    );
    const params = z.object({ file: z.string() });
    app.get(
      '/torrents/:file',
      { schema: { hide: true, params, querystring: FileQuerySchema } },
      async (request, reply) => (await loaded()).file(request, reply, request.params.file, request.query.passkey),
    );
  };
}
