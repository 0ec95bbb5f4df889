// Routes for handing in, and for the answers that have come.

import type { FastifyPluginAsyncZod } from 'fastify-type-provider-zod';
import { PeerError } from '../../../sharing/base/peer-error.ts';
import { answersOf, countOf, earlierVersionsOf } from '../../../sharing/classroom/hand-in-counts.ts';
import { type Collection, collectionsOf, hasAnswers } from '../../../sharing/classroom/hand-ins.ts';
import type { LocalPeer } from '../../../sharing/items/local-peer.ts';
import type { PeerService } from '../../../sharing/items/service/peer-service.ts';
import { ErrorSchema } from '../../schemas.ts';
import { fileHeaders } from '../file-headers.ts';
import { refuse } from '../peer-errors.ts';
import { ContentParamsSchema, ShareSchema } from '../peer-schemas.ts';
import { AnswersSchema, HandInsSchema, HandOutParamsSchema } from './hand-in-schemas.ts';

export function handInRoutes(peer: LocalPeer, service: PeerService): FastifyPluginAsyncZod {
  return async (app) => {
    app.route({
      method: 'POST',
      url: '/api/v1/contents/:sha1/hand-in',
      schema: {
        operationId: 'handIn',
        summary: 'Send a received item back to its sender, as it is on the disk, with the ID of its hand-out',
        params: ContentParamsSchema,
        response: { 202: ShareSchema, 403: ErrorSchema, 404: ErrorSchema, 409: ErrorSchema, 422: ErrorSchema },
      },
      handler: async ({ params: { sha1 } }, reply) => {
        const previews = await service.previews();
        return reply.status(202).send(await previews.handIn(sha1).catch(refuse));
      },
    });

    app.route({
      method: 'GET',
      url: '/api/v1/hand-ins',
      schema: {
        operationId: 'listHandIns',
        summary: 'Count who has handed in, for each hand-out and for each label',
        response: { 200: HandInsSchema },
      },
      handler: async () => {
        const { ofHandOuts, ofLabels } = collectionsOf(
          peer.classroom.facts({ contents: peer.contents, offers: service.offers }),
        );
        const labels = ofLabels.map((each) => ({ ...countOf(each), label: each.label! }));
        return { labels, handOuts: ofHandOuts.filter(hasAnswers).map(countOf) };
      },
    });

    app.route({
      method: 'GET',
      url: '/api/v1/hand-outs/:id/answers',
      schema: {
        operationId: 'listAnswers',
        summary: 'List all answers to one hand-out',
        params: HandOutParamsSchema,
        response: { 200: AnswersSchema, 400: ErrorSchema, 404: ErrorSchema },
      },
      handler: async ({ params: { id } }) => {
        const classes = classesOf(peer, service, id);
        const own = classes.find(({ handOut }) => handOut.id === id)!;
        const shown = classes.filter((each, index) => index === 0 || each === own || hasAnswers(each));
        const listed = answersOf(own);
        const earlier = await earlierVersionsOf(listed);
        const answers = listed.map((each) => ({ ...each, earlierIn: earlier.get(each.id)! }));
        return { ...countOf(own), answers, classes: shown.map(countOf) };
      },
    });

    app.route({
      method: 'GET',
      url: '/api/v1/hand-outs/:id/answers.zip',
      schema: {
        operationId: 'saveAnswers',
        summary: 'Get all answers to one hand-out as a ZIP archive, with a folder for each machine',
        params: HandOutParamsSchema,
      },
      handler: async ({ params: { id } }, reply) => {
        const own = classesOf(peer, service, id).find(({ handOut }) => handOut.id === id)!;
        const { zipAnswers } = await import('./answers-zip.ts');
        const gone = new AbortController();
        reply.raw.once('close', () => gone.abort());
        const { name, size, bytes } = await zipAnswers(own, peer, service, gone.signal).catch(refuse);
        return reply.headers(fileHeaders(name, 'attachment')).header('content-length', size).send(bytes);
      },
    });
  };
}

/** Returns the collections of the path of a hand-out, the latest first. @throws {PeerError} NOT_FOUND */
function classesOf(peer: LocalPeer, service: PeerService, id: string): Collection[] {
  const { ofHandOuts } = collectionsOf(peer.classroom.facts({ contents: peer.contents, offers: service.offers }, id));
  const path = ofHandOuts.find(({ handOut }) => handOut.id === id)?.handOut.path;
  if (path === undefined) throw new PeerError('NOT_FOUND', 'this peer expects no answers to that hand-out');
  return ofHandOuts.filter(({ handOut }) => handOut.path === path);
}
