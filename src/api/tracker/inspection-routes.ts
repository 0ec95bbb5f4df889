import type { FastifyPluginAsyncZod } from 'fastify-type-provider-zod';
import { z } from 'zod';
import type { Tracker } from '../../tracker/tracker.ts';
import { safeNumber } from '../safe-number.ts';
import { AgreementSchema, ClusterActivitySchema, ErrorSchema, PageQuerySchema, TableRowsSchema } from '../schemas.ts';

const TABLES = [
  { table: 'PEER_INFO', operationId: 'listPeerInfoRows', cursor: /^\d{1,19}$/ },
  { table: 'CONTENTS', operationId: 'listContentsRows', cursor: /^[0-9a-f]{40}:\d{1,19}$/ },
] as const;

const FILTER = {
  sha1: z
    .string()
    .regex(/^[0-9a-f]{1,40}$/i, { error: 'must be an info hash or its beginning' })
    .toLowerCase()
    .optional()
    .meta({ description: 'Only the rows of the contents whose info hash begins with this, or of their peers' }),
  id: z
    .string()
    .regex(/^\d{1,19}$/, { error: 'must be an id from PEER_INFO' })
    .optional()
    .meta({ description: 'Only the rows of the peer with this id' }),
  host: z
    .union([z.ipv4(), z.ipv6()], { error: 'must be an IP address' })
    .optional()
    .meta({ description: 'Only the rows of the peers with this address, as PEER_INFO has it' }),
  port: z.coerce
    .number({ error: 'must be a port' })
    .int({ error: 'must be a port' })
    .optional()
    .meta({ description: 'Only the rows of the peers with this port' }),
};

/** The read-only routes behind the picture of the cluster and the page Tables. */
export function inspectionRoutes(tracker: Tracker): FastifyPluginAsyncZod {
  return async (app) => {
    app.route({
      method: 'GET',
      url: '/api/v1/cluster/activity',
      schema: {
        operationId: 'getActivity',
        tags: ['cluster'],
        summary: 'Ask each instance for its multicast requests and replies, and for its last prepare, ready and commit',
        response: { 200: ClusterActivitySchema, 503: ErrorSchema },
      },
      handler: async () => ({ members: await tracker.activity() }),
    });

    app.route({
      method: 'GET',
      url: '/api/v1/cluster/agreement',
      schema: {
        operationId: 'getAgreement',
        tags: ['cluster'],
        summary: 'Compare the data of each other instance with that of this one, at the same log entry',
        response: { 200: AgreementSchema, 503: ErrorSchema },
      },
      handler: async () => {
        const members = await tracker.agreement();
        return { members: members.map((member) => ({ ...member, index: safeNumber(member.index) })) };
      },
    });

    for (const { table, operationId, cursor } of TABLES) {
      const after = z.string().regex(cursor, { error: 'must be `next` of the previous page' });
      app.route({
        method: 'GET',
        url: `/api/v1/tables/${table}`,
        schema: {
          operationId,
          tags: ['contents'],
          summary: `List the rows of ${table} in this instance's SQLite file`,
          querystring: PageQuerySchema.extend({ after: after.optional(), ...FILTER }),
          response: { 200: TableRowsSchema, 400: ErrorSchema, 503: ErrorSchema },
        },
        handler: async ({ query }) => {
          const page = await tracker.rows(table, query);
          return { ...page, appliedIndex: safeNumber(page.appliedIndex) };
        },
      });
    }
  };
}
