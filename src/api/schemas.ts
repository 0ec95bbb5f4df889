// The schemas of the API's JSON. The server uses them for validation and documentation, the command line and the pages for
// parsing and types. Import only zod and plain declarations here, so that the pages can bundle this file.

import { z } from 'zod';
import { CONTENT_NUMBERS, type ContentNumber, contentNumbers } from '../tracker/base/content.ts';
import { count, hostPort } from './number-schemas.ts';

export * from './cluster-schemas.ts';
export * from './inspection-schemas.ts';

/** Maximum number of contents, sha1s or peers on a page. */
export const MAX_PAGE = 1_000;
export const DEFAULT_PAGE = 100;
/** Longest cursor that a client may send, characters. */
const MAX_CURSOR = 128;

/** An info-hash. Capitals are accepted and converted to lower case. */
export const Sha1Schema = z
  .string({ error: 'must be the 40 hexadecimal digits of a sha1' })
  .regex(/^[0-9a-fA-F]{40}$/, { error: 'must be the 40 hexadecimal digits of a sha1' })
  .toLowerCase()
  .meta({ description: 'Info-hash of the content, 40 hexadecimal digits' });

// ---- Errors ----

export const ErrorSchema = z
  .object({
    error: z.object({
      code: z.string().meta({ description: 'Error code for programs, such as BAD_REQUEST, NOT_FOUND or NOT_MASTER' }),
      message: z.string().meta({ description: 'Description for people: what is wrong and what to do' }),
      meant: z.string().optional().meta({ description: 'If nothing is shared under a name: a similar name that is' }),
    }),
  })
  .meta({ id: 'Error' });
export type ErrorReply = z.infer<typeof ErrorSchema>;

// ---- Contents ----

const units = {
  bytes: z.number().nonnegative().nullable(),
  count,
  time: z.number().nullable(),
};
const ContentNumbersSchema = Object.fromEntries(
  contentNumbers.map((name) => {
    const { unit, description } = CONTENT_NUMBERS[name];
    return [name, units[unit].meta({ description })];
  }),
) as { [N in ContentNumber]: (typeof units)[(typeof CONTENT_NUMBERS)[N]['unit']] };

export const ContentSchema = z
  .object({
    sha1: Sha1Schema,
    name: z.string().nullable(),
    ...ContentNumbersSchema,
    publisher: z.string().optional().meta({ description: 'Only in a list by `name`: the key that published it first' }),
  })
  .meta({ id: 'Content' });

export const StaleSchema = z
  .stringbool({ truthy: ['true'], falsy: ['false'], error: 'must be true or false' })
  .optional()
  .meta({
    description:
      '`true` accepts a reply that may be minutes old on a large tracker, and spares its disk. Use it for polling',
  });
export const AgeSchema = count.optional().meta({
  description: 'Only with `stale`: the age of the data in milliseconds. Missing or 0 if it is current',
});

export const ContentsSchema = z
  .object({
    contents: z.array(ContentSchema),
    next: z.string().nullable().meta({ description: 'Value of `after` for the next page; null on the last page' }),
    total: count.nullable().meta({ description: 'Total number of matches; null without `search` and `sort`' }),
    appliedIndex: count.meta({ description: 'Log index that this reply reflects' }),
    ageMs: AgeSchema,
    isPartial: z
      .boolean()
      .optional()
      .meta({ description: 'Only with `stale`: true while only a part of the contents has been read; ask again' }),
  })
  .meta({ id: 'Contents' });
export type Contents = z.infer<typeof ContentsSchema>;

export const PeerSchema = z
  .object({
    host: z.string(),
    port: hostPort,
    left: z.number().nonnegative().meta({ description: 'Bytes that it still has to download' }),
    lastSeen: z.number().meta({ description: 'Time of its last announce, Unix time in milliseconds' }),
  })
  .meta({ id: 'Peer' });

export const ContentDetailSchema = ContentSchema.extend({
  peers: z.array(PeerSchema),
  peersHidden: z.boolean().meta({
    description:
      'True if `peers` is empty because this client may not see them. The user who runs the instance, chosen addresses and holders of a token may',
  }),
  next: z.string().nullable().meta({ description: 'Value of `after` for more peers; null on the last page' }),
  appliedIndex: count,
  ageMs: AgeSchema,
}).meta({ id: 'ContentDetail' });
export type ContentDetail = z.infer<typeof ContentDetailSchema>;

// ---- Queries ----

const limit = (byDefault: number) =>
  z.coerce
    .number({ error: `must be a whole number from 1 to ${MAX_PAGE}` })
    .int({ error: `must be a whole number from 1 to ${MAX_PAGE}` })
    .min(1, { error: `must be a whole number from 1 to ${MAX_PAGE}` })
    .max(MAX_PAGE, { error: `must be a whole number from 1 to ${MAX_PAGE}` })
    .default(byDefault)
    .meta({ description: 'Maximum number of items on the page' });

export const Sha1ParamsSchema = z.object({ sha1: Sha1Schema });

/** Longest `search`, characters: names have at most 255 bytes. */
export const MAX_SEARCH = 255;
const SORTS = ['sha1', 'name', ...contentNumbers] as const;
export const ContentsSortSchema = z.enum(SORTS, { error: `must be one of ${SORTS.join(', ')}` });
export const OrderSchema = z.enum(['asc', 'desc'], { error: 'must be asc or desc' });

/** Query of a list that is ordered by sha1. */
export const PageQuerySchema = z.object({
  after: Sha1Schema.optional().meta({ description: '`next` of the previous page' }),
  limit: limit(DEFAULT_PAGE),
});
const CursorSchema = z
  .string({ error: 'must be the `next` of the previous page' })
  .min(1, { error: 'must be the `next` of the previous page' })
  .max(MAX_CURSOR, { error: 'must be the `next` of the previous page' })
  .optional()
  .meta({ description: '`next` of the previous page' });
/**
 * Without `search` and `sort`, the list is current and ordered by sha1, and `after` is a sha1. With either of them, the order may
 * be a few seconds old if there are very many contents, and `after` is only valid for the same query.
 */
export const ContentsQuerySchema = z.object({
  after: CursorSchema,
  limit: limit(DEFAULT_PAGE),
  name: z
    .string()
    .min(1, { error: 'must not be empty' })
    .max(MAX_SEARCH, { error: `must be at most ${MAX_SEARCH} characters` })
    .optional()
    .meta({
      description:
        'Only the contents with this name or, if there are none, those whose names start with it. Not with `search` or `sort`',
    }),
  search: z
    .string()
    .max(MAX_SEARCH, { error: `must be at most ${MAX_SEARCH} characters` })
    .optional()
    .meta({ description: 'Part of the name, ignoring case, or the beginning of the sha1' }),
  sort: ContentsSortSchema.optional().meta({ description: 'Field to sort by; ties are ordered by sha1' }),
  order: OrderSchema.optional().meta({ description: '`asc` by default. Contents without a name or size come last' }),
  stale: StaleSchema,
});
export const PeersQuerySchema = z.object({ after: CursorSchema, limit: limit(MAX_PAGE), stale: StaleSchema });
