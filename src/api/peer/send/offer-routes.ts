// Routes for contents that other machines offer to this one, and for offering contents to them.

import type { FastifyPluginAsyncZod } from 'fastify-type-provider-zod';
import { z } from 'zod';
import type { LocalPeer } from '../../../sharing/items/local-peer.ts';
import type { PeerService } from '../../../sharing/items/service/peer-service.ts';
import { ErrorSchema, Sha1ParamsSchema } from '../../schemas.ts';
import { isOwnProgram } from '../peer-access.ts';
import { refuse } from '../peer-errors.ts';
import {
  AcceptOfferSchema,
  ContentParamsSchema,
  MachinesSchema,
  OfferQuerySchema,
  OffersSchema,
  OfferToSchema,
  PeerContentSchema,
} from '../peer-schemas.ts';
import { CodeAnswerSchema, CodeParamsSchema } from './code-schemas.ts';
import { NearbyMachinesSchema } from './machine-schemas.ts';

export function offerRoutes(peer: LocalPeer, service: PeerService): FastifyPluginAsyncZod {
  return async (app) => {
    app.route({
      method: 'GET',
      url: '/api/v1/machines',
      schema: {
        operationId: 'listNearbyMachines',
        summary: 'List the other machines where a peer runs; the first request after a pause takes a few seconds',
        response: { 200: NearbyMachinesSchema },
      },
      handler: async () => ({ machines: await peer.machines() }),
    });

    app.route({
      method: 'GET',
      url: '/api/v1/offers',
      schema: {
        operationId: 'listOffers',
        summary: 'List the offers of other machines that the user has not decided about',
        response: { 200: OffersSchema },
      },
      handler: async () => ({ offers: [...service.offers] }),
    });

    app.route({
      method: 'POST',
      url: '/api/v1/offers/:sha1/accept',
      schema: {
        operationId: 'acceptOffer',
        summary: 'Download a content that another machine offers',
        params: Sha1ParamsSchema,
        querystring: OfferQuerySchema,
        body: AcceptOfferSchema,
        response: { 201: PeerContentSchema, 403: ErrorSchema, 404: ErrorSchema, 422: ErrorSchema },
      },
      handler: async (request, reply) => {
        const { sha1 } = request.params;
        const named = request.body?.folder;
        const folder =
          named === undefined ? undefined : await service.folders.toWrite(named, () => isOwnProgram(request));
        const accepted = await service.acceptOffer(sha1, folder, request.query.id, request.body?.inBulk).catch(refuse);
        return reply.status(201).send(await peer.status(accepted));
      },
    });

    app.route({
      method: 'POST',
      url: '/api/v1/offers/:sha1/decline',
      schema: {
        operationId: 'declineOffer',
        summary: 'Decline a content that another machine offers; that machine is told',
        params: Sha1ParamsSchema,
        querystring: OfferQuerySchema,
        response: { 204: z.void(), 404: ErrorSchema },
      },
      handler: async ({ params: { sha1 }, query: { id } }, reply) => {
        service.declineOffer(sha1, id);
        return reply.status(204).send();
      },
    });

    app.route({
      method: 'POST',
      url: '/api/v1/codes/:id',
      schema: {
        operationId: 'confirmCode',
        summary: 'Confirm or reject a code from `codes.toConfirm` of `getPeer`; without a key, nothing is sent before',
        params: CodeParamsSchema,
        body: CodeAnswerSchema,
        response: { 204: z.void(), 404: ErrorSchema },
      },
      handler: async ({ params: { id }, body: { isSame } }, reply) => {
        peer.deliveries.questions.answer(id, isSame);
        return reply.status(204).send();
      },
    });

    app.route({
      method: 'PUT',
      url: '/api/v1/contents/:sha1/machines',
      schema: {
        operationId: 'sendToMachines',
        summary: 'Offer a complete content to other machines where a peer runs, for at most 8 days',
        params: ContentParamsSchema,
        body: OfferToSchema,
        response: { 200: MachinesSchema, 400: ErrorSchema, 404: ErrorSchema, 409: ErrorSchema },
      },
      handler: async ({ params: { sha1 }, body: { to, ...options } }) => {
        await peer.offer(sha1, to, options);
        return machinesOf(peer, sha1);
      },
    });

    app.route({
      method: 'DELETE',
      url: '/api/v1/contents/:sha1/machines',
      schema: {
        operationId: 'stopSending',
        summary: 'Stop offering a content; machines that have begun to download it continue',
        params: ContentParamsSchema,
        response: { 204: z.void() },
      },
      handler: async ({ params: { sha1 } }, reply) => {
        for (const each of peer.sha1sOf(sha1)) await peer.deliveries.withdraw(each);
        return reply.status(204).send();
      },
    });

    app.route({
      method: 'GET',
      url: '/api/v1/contents/:sha1/machines',
      schema: {
        operationId: 'listMachines',
        summary: 'List the machines that a content was offered to, with their progress',
        params: ContentParamsSchema,
        response: { 200: MachinesSchema },
      },
      handler: async ({ params: { sha1 } }) => machinesOf(peer, sha1),
    });
  };
}

/** Returns the first delivery among the contents of an entry. */
function machinesOf(peer: LocalPeer, id: string): ReturnType<LocalPeer['deliveries']['status']> {
  const all = peer.sha1sOf(id).map((sha1) => peer.deliveries.status(sha1));
  return all.find(({ to }) => to.length > 0) ?? all[0];
}
