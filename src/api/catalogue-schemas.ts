// The schemas of the routes for published torrents.

import { z } from 'zod';
import {
  CATALOGUE_SORTS,
  MAX_NAMED_WEB_SEEDS,
  MAX_STATED_URLS,
  PUBLISH_OUTCOMES,
  RECENT_DAYS,
} from '../tracker/base/catalogue.ts';
import { count } from './number-schemas.ts';
import { DEFAULT_PAGE, MAX_PAGE, Sha1Schema } from './schemas.ts';

const MAX_TEXT = 1_024;
const Flag = z.stringbool({ truthy: ['true'], falsy: ['false'], error: 'must be true or false' });
const Limit = z.coerce.number().int().min(1).max(MAX_PAGE).default(DEFAULT_PAGE);
const Day = z.iso.date({ error: 'must be a day such as 2027-01-31' });

export const TorrentSchema = z
  .object({
    sha1: Sha1Schema,
    sha256: z.string().nullable().meta({ description: 'The info hash of version 2; null for a torrent of version 1' }),
    name: z.string(),
    size: count,
    comment: z.string().nullable(),
    webSeeds: z.array(z.string()).meta({ description: `The first ${MAX_NAMED_WEB_SEEDS}. The torrent file has all` }),
    publishedAt: z.number().meta({ description: 'Unix time, milliseconds' }),
    retiredAt: z.number().nullable().meta({ description: 'The same; null while it is published' }),
    seeders: count,
    leechers: count,
    downloads: count.meta({ description: 'Downloads that finished while it was published' }),
    recentDownloads: count.meta({ description: `Those of the last ${RECENT_DAYS} days` }),
    magnet: z.string().meta({ description: 'In a private tracker, PASSKEY stands for a passkey' }),
    url: z.string().meta({ description: 'Of the torrent file, with the same PASSKEY' }),
  })
  .meta({ id: 'Torrent' });
export type Torrent = z.infer<typeof TorrentSchema>;

/** `GET /api/v1/torrents` */
export const TorrentsQuerySchema = z.object({
  state: z.enum(['published', 'retired', 'all']).default('published'),
  search: z.string().max(MAX_TEXT).optional().meta({ description: 'Words of the name, or the start of the info hash' }),
  name: z.string().max(MAX_TEXT).optional().meta({ description: 'The whole name' }),
  sort: z.enum(CATALOGUE_SORTS).default('publishedAt'),
  order: z.enum(['asc', 'desc']).default('desc'),
  offset: z.coerce.number().int().min(0).default(0),
  limit: Limit,
});
export const TorrentsSchema = z.object({ torrents: z.array(TorrentSchema), total: count }).meta({ id: 'Torrents' });
export type Torrents = z.infer<typeof TorrentsSchema>;

/** For `POST /api/v1/torrents`, whose body is a torrent file, and `DELETE /api/v1/torrents/:sha1`. */
export const ChangeQuerySchema = z.object({
  wait: Flag.default(true).meta({
    description: '`false` replies once the change is durable. After many, call `POST /api/v1/torrents/wait` once',
  }),
});

/** The reply to `POST /api/v1/torrents/wait`. */
export const WaitedSchema = z.object({
  behind: z.array(z.string()).meta({ description: 'The living instances that still lacked the change after the wait' }),
});

export const PublishedSchema = WaitedSchema.extend({
  outcome: z.enum(PUBLISH_OUTCOMES).meta({ description: '`updated`: its trackers, web seeds or comment have changed' }),
  torrent: TorrentSchema,
  warnings: z.array(z.string()).meta({ description: 'For example, which trackers were left out' }),
}).meta({ id: 'Published' });
export type Published = z.infer<typeof PublishedSchema>;

export const RetiredSchema = WaitedSchema.extend({ torrent: TorrentSchema }).meta({ id: 'Retired' });

/** `GET` and `PUT /api/v1/announce-urls` */
export const StatedUrlsSchema = z.object({
  urls: z.array(z.string().max(MAX_TEXT)).max(MAX_STATED_URLS).meta({
    description: "The URLs of a proxy or a floating address. They replace the instances' own. Empty if there are none",
  }),
});

/** `GET /api/v1/downloads`. `/api/v1/downloads.csv` has all rows, and takes neither `after` nor `limit`. */
export const DownloadsRangeSchema = z.object({
  sha1: Sha1Schema.optional(),
  from: Day.optional(),
  to: Day.optional(),
});
export const DownloadsQuerySchema = DownloadsRangeSchema.extend({
  after: z
    .string()
    .regex(/^[0-9a-f]{40}-\d{1,7}$/, { error: 'must be the `next` of a reply' })
    .optional(),
  limit: Limit,
});
export const DownloadsSchema = z
  .object({
    days: z.array(z.object({ sha1: Sha1Schema, name: z.string(), day: Day, downloads: count })).meta({
      description: 'By info hash, then by day (UTC). Days without a download are missing',
    }),
    next: z.string().nullable().meta({ description: 'Value of `after` for the next page; null on the last page' }),
  })
  .meta({ id: 'Downloads' });
export type Downloads = z.infer<typeof DownloadsSchema>;
