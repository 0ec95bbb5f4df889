// Routes for the grid of machines on the pages.

import type { FastifyPluginAsyncZod } from 'fastify-type-provider-zod';
import { z } from 'zod';
import { countOf } from '../../../sharing/classroom/hand-in-counts.ts';
import { collectionsOf } from '../../../sharing/classroom/hand-ins.ts';
import { roomOf } from '../../../sharing/classroom/room.ts';
import type { LocalPeer } from '../../../sharing/items/local-peer.ts';
import type { PeerService } from '../../../sharing/items/service/peer-service.ts';
import { ErrorSchema } from '../../schemas.ts';
import { OwnTargetsSchema } from '../send/machine-schemas.ts';
import { SendSchema } from '../share-schemas.ts';
import { RoomMachineParamsSchema, RoomQuerySchema, RoomSchema } from './room-schemas.ts';

export function roomRoutes(peer: LocalPeer, service: PeerService): FastifyPluginAsyncZod {
  const { deliveries } = peer;
  return async (app) => {
    app.route({
      method: 'GET',
      url: '/api/v1/room',
      schema: {
        operationId: 'getRoom',
        summary: 'List the present and absent machines, with their part in a delivery and what they have handed in',
        querystring: RoomQuerySchema,
        response: { 200: RoomSchema, 400: ErrorSchema },
      },
      handler: async ({ query: { content } }) => {
        const machines = await deliveries.knownMachines();
        const sha1s = content === undefined ? [] : peer.sha1sOf(content).filter((sha1) => peer.has(sha1));
        const followers = sha1s.length === 0 ? [] : await peer.followers(sha1s[0]);
        const [delivery] = sha1s.flatMap((sha1) => peer.classroom.inRoom(sha1, followers) ?? []);
        const { ofHandOuts, ofLabels } = collectionsOf(
          peer.classroom.facts({ contents: peer.contents, offers: service.offers }),
        );
        const id = delivery?.handOut;
        const collections = id === undefined ? ofLabels : ofHandOuts.filter(({ handOut }) => handOut.id === id);
        const { contents } = peer;
        return {
          machines: roomOf({ machines, delivery, followers, contents, collections }),
          handIns: collections.map(countOf),
        };
      },
    });

    app.route({
      method: 'POST',
      url: '/api/v1/machines/own',
      schema: {
        operationId: 'findOwnTargets',
        summary: 'Find the targets that mean only this machine, so that no delivery can reach them. It changes nothing',
        body: SendSchema,
        response: { 200: OwnTargetsSchema, 400: ErrorSchema },
      },
      handler: async ({ body: { to } }) => ({ own: await deliveries.ownTargets(to) }),
    });

    app.route({
      method: 'DELETE',
      url: '/api/v1/room/:id',
      schema: {
        operationId: 'forgetMachine',
        summary: 'Forget an absent machine, so that deliveries do not wait for it',
        params: RoomMachineParamsSchema,
        response: { 204: z.void(), 404: ErrorSchema },
      },
      handler: async ({ params: { id } }, reply) => {
        await deliveries.forget(id);
        return reply.status(204).send();
      },
    });
  };
}
