import type { FastifyPluginAsyncZod } from 'fastify-type-provider-zod';
import { z } from 'zod';
import { formatNetwork, parseNetwork } from '../../net/cidr.ts';
import { followedListOf } from '../../tracker/base/admission.ts';
import type { Tracker } from '../../tracker/tracker.ts';
import {
  AdmissionListChangeSchema,
  AdmissionModeChangeSchema,
  AdmissionQuerySchema,
  AdmissionSchema,
  AdmissionSummarySchema,
  BusiestNetworksSchema,
  ImpactSchema,
  ListParamsSchema,
  NetworksChangeSchema,
  PreviewedChangeSchema,
} from '../admission-schemas.ts';
import { ApiError } from '../api-errors.ts';
import { ErrorSchema } from '../schemas.ts';
import { importRoute } from './import-route.ts';

const CHANGE_REPLIES = {
  204: z.void().meta({ description: 'The change is durable' }),
  400: ErrorSchema,
  409: ErrorSchema,
  503: ErrorSchema,
};

export function admissionRoutes(tracker: Tracker): FastifyPluginAsyncZod {
  return async (app) => {
    await app.register(importRoute(tracker));

    app.route({
      method: 'GET',
      url: '/api/v1/admission',
      schema: {
        operationId: 'getAdmission',
        tags: ['admission'],
        summary: 'Get the admission mode and one of the two lists',
        querystring: AdmissionQuerySchema,
        response: { 200: AdmissionSchema, 400: ErrorSchema },
      },
      handler: async (request) => {
        const page = await tracker.admission(request.query);
        return { ...page, sha1s: [...page.sha1s] };
      },
    });

    app.route({
      method: 'GET',
      url: '/api/v1/admission/summary',
      schema: {
        operationId: 'getAdmissionSummary',
        tags: ['admission'],
        summary: 'Get the admission mode, the sizes of the lists, and the blocked networks',
        response: { 200: AdmissionSummarySchema },
      },
      handler: async () => {
        const summary = await tracker.admissionSummary();
        const followed = tracker.status().members.flatMap(({ name, launch }) => {
          const file = followedListOf(launch);
          return file === undefined ? [] : { instance: name, ...file };
        });
        return { ...summary, blockedNetworks: [...summary.blockedNetworks], followed };
      },
    });

    app.route({
      method: 'GET',
      url: '/api/v1/admission/busiest-networks',
      schema: {
        operationId: 'getBusiestNetworks',
        tags: ['admission'],
        summary: 'Get the networks with the most peers: /24 for IPv4, and /48 for IPv6',
        response: { 200: BusiestNetworksSchema },
      },
      handler: async () => ({ networks: await tracker.busiestNetworks() }),
    });

    app.route({
      method: 'POST',
      url: '/api/v1/admission/preview',
      schema: {
        operationId: 'previewAdmissionChange',
        tags: ['admission'],
        summary: 'Count the contents and peers that a change would shut out, without making it',
        body: PreviewedChangeSchema,
        response: { 200: ImpactSchema, 400: ErrorSchema },
      },
      handler: ({ body }) =>
        tracker.impactOf('blockNetworks' in body ? { blockNetworks: body.blockNetworks.map(checkedNetwork) } : body),
    });

    app.route({
      method: 'POST',
      url: '/api/v1/admission/networks',
      schema: {
        operationId: 'blockNetworks',
        tags: ['admission'],
        summary: 'Refuse the announces of networks in every mode, and remove their peers',
        body: NetworksChangeSchema,
        response: CHANGE_REPLIES,
      },
      handler: async ({ body: { networks } }, reply) => {
        await tracker.changeAdmission({ blockNetworks: networks.map(checkedNetwork) });
        return reply.status(204).send();
      },
    });

    app.route({
      method: 'DELETE',
      url: '/api/v1/admission/networks',
      schema: {
        operationId: 'unblockNetworks',
        tags: ['admission'],
        summary: 'Remove networks from the blocked ones',
        body: NetworksChangeSchema,
        response: CHANGE_REPLIES,
      },
      handler: async ({ body: { networks } }, reply) => {
        await tracker.changeAdmission({ unblockNetworks: networks.map(checkedNetwork) });
        return reply.status(204).send();
      },
    });

    app.route({
      method: 'PUT',
      url: '/api/v1/admission/mode',
      schema: {
        operationId: 'setAdmissionMode',
        tags: ['admission'],
        summary: 'Choose which lists are in force',
        body: AdmissionModeChangeSchema,
        response: CHANGE_REPLIES,
      },
      handler: async ({ body: { mode } }, reply) => {
        await tracker.changeAdmission({ mode });
        return reply.status(204).send();
      },
    });

    app.route({
      method: 'POST',
      url: '/api/v1/admission/:list',
      schema: {
        operationId: 'addToAdmissionList',
        tags: ['admission'],
        summary: 'Add contents to the allow-list or the deny-list',
        description: 'Adding to the deny-list changes the mode `open` to `deny`.',
        params: ListParamsSchema,
        body: AdmissionListChangeSchema,
        response: CHANGE_REPLIES,
      },
      handler: async ({ params: { list }, body: { sha1s } }, reply) => {
        await tracker.changeAdmission({ list, add: sha1s });
        return reply.status(204).send();
      },
    });

    app.route({
      method: 'DELETE',
      url: '/api/v1/admission/:list',
      schema: {
        operationId: 'removeFromAdmissionList',
        tags: ['admission'],
        summary: 'Remove contents from the allow-list or the deny-list',
        params: ListParamsSchema,
        body: AdmissionListChangeSchema,
        response: CHANGE_REPLIES,
      },
      handler: async ({ params: { list }, body: { sha1s } }, reply) => {
        await tracker.changeAdmission({ list, remove: sha1s });
        return reply.status(204).send();
      },
    });
  };
}

/** Returns the one notation in which the cluster stores a network. */
function checkedNetwork(text: string): string {
  const network = parseNetwork(text);
  if (network !== undefined) return formatNetwork(network);
  throw new ApiError(
    400,
    'BAD_REQUEST',
    `"${text}" must be an address, or a network such as 192.0.2.0/24 or 2001:db8::/32`,
  );
}
