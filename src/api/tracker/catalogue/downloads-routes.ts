import { Readable } from 'node:stream';
import type { FastifyPluginAsyncZod } from 'fastify-type-provider-zod';
import type { z } from 'zod';
import { DAY_MS, type DayDownloads, type DownloadsQuery, dayOf } from '../../../tracker/base/catalogue.ts';
import type { Tracker } from '../../../tracker/tracker.ts';
import { DownloadsQuerySchema, DownloadsRangeSchema, DownloadsSchema } from '../../catalogue-schemas.ts';
import { ErrorSchema, MAX_PAGE } from '../../schemas.ts';
import type { Guard } from '../access/guard.ts';

const COLUMNS = ['day', 'sha1', 'name', 'downloads'];

/** The downloads of each day, of published and retired torrents. */
export function downloadsRoutes({ catalogue }: Tracker, guard: Guard): FastifyPluginAsyncZod {
  return async (app) => {
    app.route({
      method: 'GET',
      url: '/api/v1/downloads',
      schema: {
        operationId: 'listDownloads',
        tags: ['catalogue'],
        summary: 'List the downloads of each day',
        querystring: DownloadsQuerySchema,
        response: { 200: DownloadsSchema, 400: ErrorSchema, 503: ErrorSchema },
      },
      handler: async (request) => {
        const { limit } = request.query;
        const [sha1, day] = request.query.after?.split('-') ?? [];
        const after = sha1 === undefined ? undefined : { sha1, day: Number(day) };
        await catalogue.updateCounts();
        const rows = await catalogue.downloads({ ...rangeOf(request.query), after, limit: limit + 1 });
        guard.check(request);
        const last = rows.length > limit ? rows[limit - 1] : undefined;
        return { days: rows.slice(0, limit).map(withDate), next: last ? `${last.sha1}-${last.day}` : null };
      },
    });

    app.route({
      method: 'GET',
      url: '/api/v1/downloads.csv',
      schema: {
        operationId: 'exportDownloads',
        tags: ['catalogue'],
        summary: `Get the same as CSV, with the columns ${COLUMNS.join(', ')}`,
        querystring: DownloadsRangeSchema,
      },
      handler: async (request, reply) => {
        const { stringify } = await import('csv-stringify/sync');
        const pageAfter = (after?: DayDownloads) =>
          catalogue.downloads({ ...rangeOf(request.query), after, limit: MAX_PAGE });
        await catalogue.updateCounts();
        const first = await pageAfter();
        guard.check(request);
        async function* texts(): AsyncGenerator<string> {
          for (let rows = first; ; rows = await pageAfter(rows.at(-1))) {
            // Spreadsheets would run a name that begins with "=", and need the byte-order mark to read UTF-8.
            const isFirst = rows === first;
            yield stringify(rows.map(withDate), {
              columns: COLUMNS,
              header: isFirst,
              bom: isFirst,
              escape_formulas: true,
            });
            if (rows.length < MAX_PAGE) return;
          }
        }
        reply.header('content-disposition', 'attachment; filename="downloads.csv"');
        return reply.type('text/csv; charset=utf-8').send(Readable.from(texts()));
      },
    });
  };
}

function rangeOf({ sha1, from, to }: z.infer<typeof DownloadsRangeSchema>): Omit<DownloadsQuery, 'limit'> {
  const numberOf = (day: string | undefined) => (day === undefined ? undefined : dayOf(Date.parse(day)));
  return { sha1, from: numberOf(from), to: numberOf(to) };
}

function withDate(row: DayDownloads): Omit<DayDownloads, 'day'> & { day: string } {
  return { ...row, day: new Date(row.day * DAY_MS).toISOString().slice(0, 10) };
}
