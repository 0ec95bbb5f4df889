import { z } from 'zod';
import { Sha1Schema } from '../../schemas.ts';
import { ItemLimitsSchema } from '../content-schemas.ts';
import { count, newFolder, ProxiesSchema, text } from '../field-schemas.ts';

const time = z.number().nullable();

export const FeedSchema = z
  .object({
    id: z.string(),
    source: z.string().meta({ description: 'Its folder, or its URL without passkey, password and query' }),
    kind: z.enum(['catalogue', 'site', 'folder']).meta({
      description: '`catalogue`: the feed of a Swarmkeeper tracker. `site`: any other RSS or Atom feed',
    }),
    folder: z.string().meta({ description: 'The download folder' }),
    removesRetired: z.boolean(),
    state: z.enum(['following', 'failing', 'paused']).meta({ description: '`failing`: see `problem`' }),
    problem: z.string().nullable().meta({ description: 'Why the last reading failed. The peer keeps trying' }),
    lastRead: time.meta({ description: 'The last successful reading in this run, Unix time in milliseconds' }),
    counts: z.object({ added: count, waiting: count, failed: count, retired: count }),
    failures: z
      .array(
        z.object({
          name: z.string(),
          sha1: Sha1Schema.nullable(),
          problem: z.string().meta({ description: 'Continues a sentence after the name' }),
          nextTry: time.meta({ description: 'Unix time in milliseconds; null if another attempt would not help' }),
        }),
      )
      .meta({ description: 'The first 100 torrents that could not be added or removed' }),
    kept: z.array(z.string()).meta({ description: 'The first 100 paths that removals of retired torrents have left' }),
  })
  .meta({ id: 'FollowedFeed' });
export type FeedView = z.infer<typeof FeedSchema>;

export const FeedsSchema = z.object({ feeds: z.array(FeedSchema) }).meta({ id: 'Feeds' });

export const FollowFeedSchema = z
  .strictObject({
    source: text.meta({
      description: 'The URL of an RSS or Atom feed, or the absolute path of a folder of torrent files',
    }),
    folder: newFolder,
    removeRetired: z.boolean().optional().meta({
      description: 'Remove retired releases with their unchanged files. It needs the feed of a Swarmkeeper tracker',
    }),
    seedingLimits: ItemLimitsSchema.optional(),
    proxies: ProxiesSchema,
  })
  .meta({ id: 'FollowFeed' });
