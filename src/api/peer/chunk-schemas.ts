// The schemas of the table CHUNK in a peer's API.

import { z } from 'zod';
import { count } from './field-schemas.ts';

const MAX_CHUNKS_PAGE = 1_000;

export const ChunksQuerySchema = z.object({
  after: z.coerce
    .number()
    .int()
    .min(0)
    .optional()
    .meta({ description: 'An offset, such as `next` of the previous page' }),
  limit: z.coerce.number().int().min(1).max(MAX_CHUNKS_PAGE).default(100),
});

export const ChunksSchema = z
  .object({
    chunks: z.array(
      z.object({
        sha1: z.string().meta({ description: 'The info hash of the content' }),
        offset: count.meta({ description: 'The first byte of a piece that is verified and on the disk' }),
      }),
    ),
    before: count
      .nullable()
      .meta({ description: 'Rows before this page; null if there are too many to count quickly' }),
    total: count.nullable().meta({ description: 'Rows on all pages; null if there are too many to count quickly' }),
    next: count.nullable().meta({ description: 'Value of `after` for the next page; null on the last page' }),
  })
  .meta({ id: 'Chunks' });
export type ChunksView = z.infer<typeof ChunksSchema>;
