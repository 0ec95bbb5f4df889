// The schemas of the API of a private tracker. The rules of schemas.ts apply here too.

import { z } from 'zod';
import {
  CLIENT_PREFIX,
  MAX_CHANGES,
  MAX_CLIENT_PREFIXES,
  MAX_DOWNLOADS,
  MAX_FACTOR,
  MAX_PEERS_PER_CONTENT,
  MAX_REASON_LENGTH,
  PASSKEY,
  USER_ID,
} from '../tracker/base/user-records.ts';
import { AgeSchema, DEFAULT_PAGE, MAX_PAGE, Sha1Schema, StaleSchema } from './schemas.ts';

export { MAX_CHANGES, MAX_DOWNLOADS, MAX_FACTOR, MAX_PEERS_PER_CONTENT, MAX_REASON_LENGTH };

/** Maximum number of pairs of user and content on a page of a feed. */
export const MAX_FEED_PAGE = 10_000;

const COUNT = { error: `must be a whole number from 0 to ${Number.MAX_SAFE_INTEGER}` };
const count = z.int(COUNT).nonnegative(COUNT);
const text = (pattern: RegExp, error: string) => z.string({ error }).regex(pattern, { error });
const flag = z.boolean({ error: 'must be true or false' });
const listOf = <Item extends z.ZodType>(item: Item, most = MAX_CHANGES) =>
  z.array(item, { error: 'must be a list' }).max(most, { error: `must have at most ${most} entries` });

/** A misspelt field is refused. Otherwise a site would believe that it has, say, disabled a user. */
const fields = <Shape extends z.ZodRawShape>(shape: Shape) =>
  z.strictObject(shape, { error: `must be an object with no other fields than ${Object.keys(shape).join(', ')}` });

const optional = <Shape extends z.ZodRawShape>(shape: Shape) => z.object(shape).partial().shape;

function limitOf(most: number, usual: number) {
  const error = `must be a whole number from 1 to ${most}`;
  return z.coerce.number({ error }).int({ error }).min(1, { error }).max(most, { error }).default(usual);
}

export const UserIdSchema = text(
  USER_ID,
  'must be a text of 1 to 64 letters, digits and _ . @ -, and begin with a letter or digit',
).meta({ description: 'Chosen by the site, such as its own number for the user' });

export const PasskeySchema = text(PASSKEY, 'must be 16 to 64 letters, digits, _ and -');

export const ClientPrefixSchema = text(CLIENT_PREFIX, 'must be 1 to 20 characters of ASCII');

const FACTOR = { error: `must be a number from 0 to ${MAX_FACTOR}` };
export const FactorSchema = z.number(FACTOR).min(0, FACTOR).max(MAX_FACTOR, FACTOR);

const PEERS = { error: `must be a whole number from 0 to ${MAX_PEERS_PER_CONTENT}` };
export const PeersPerContentSchema = z.int(PEERS).min(0, PEERS).max(MAX_PEERS_PER_CONTENT, PEERS);

const DOWNLOADS = { error: `must be a whole number from 0 to ${MAX_DOWNLOADS}` };
export const MaxDownloadsSchema = z.int(DOWNLOADS).min(0, DOWNLOADS).max(MAX_DOWNLOADS, DOWNLOADS);

export const PeerIdSchema = text(/^[0-9a-fA-F]{40}$/, 'must be the 40 hexadecimal digits of a peer ID').toLowerCase();

/** Clients announce only the first 20 bytes of the SHA-256. */
export const SecondHashSchema = text(
  /^(?:[0-9a-fA-F]{40}|[0-9a-fA-F]{64})$/,
  'must be 40 or 64 hexadecimal digits',
).overwrite((hash) => hash.slice(0, 40).toLowerCase());

export const ReasonSchema = text(
  new RegExp(`^[^\\p{Cc}\\p{Cs}\\p{Zl}\\p{Zp}]{1,${MAX_REASON_LENGTH}}$`, 'u'),
  `must be one line of 1 to ${MAX_REASON_LENGTH} characters`,
);

const FACTORS = {
  uploadFactor: FactorSchema.meta({ description: 'Uploaded bytes are multiplied by this; 2 doubles them' }),
  downloadFactor: FactorSchema.meta({ description: 'Downloaded bytes are multiplied by this; 0 makes them free' }),
};

const SITE = {
  isPrivate: flag.meta({ description: 'Whether announces and scrapes need a passkey' }),
  ...FACTORS,
  peersPerContent: PeersPerContentSchema.meta({
    description: 'How many clients a user may have in one content; 0 for any number',
  }),
  clientPrefixes: listOf(ClientPrefixSchema, MAX_CLIENT_PREFIXES).meta({
    description: 'A peer ID must begin with one of these, such as -qB5. Without any, all clients are allowed',
  }),
  deniedClientPrefixes: listOf(ClientPrefixSchema, MAX_CLIENT_PREFIXES).meta({
    description: 'A peer ID must not begin with one of these, even if `clientPrefixes` allows it',
  }),
  maxDownloads: MaxDownloadsSchema.meta({
    description: 'How many clients of a user may download at a time, in all contents together; 0 for any number',
  }),
};

const TIME = { error: 'must be a Unix time in milliseconds, or null' };
const USER = {
  isEnabled: flag.meta({ description: 'If false, all requests with the passkey are refused' }),
  mayLeech: flag.meta({ description: 'If false, the user may only seed' }),
  expiresAt: z
    .int(TIME)
    .nonnegative(TIME)
    .nullable()
    .meta({ description: 'When the passkey stops working, Unix time in milliseconds; null for never' }),
  ...FACTORS,
  peersPerContent: PeersPerContentSchema.nullable().meta({
    description: 'Replaces the limit of the site, unless it is null',
  }),
  maxDownloads: MaxDownloadsSchema.nullable().meta({
    description: 'Replaces the limit of the site, unless it is null',
  }),
};

const TOTALS = {
  uploaded: count.meta({ description: 'Bytes, as the clients reported them' }),
  downloaded: count,
  creditedUpload: count.meta({
    description: 'Bytes, multiplied by the factors of the site, the content, the user and the pair',
  }),
  creditedDownload: count,
  seedingSeconds: count,
  completions: count,
  implausibleUpload: count.meta({
    description: 'Bytes by which counters grew faster than any link could carry. They are in no other total',
  }),
  implausibleDownload: count,
};

export const TOTAL_NAMES = Object.keys(TOTALS);

/** One user in one content. */
const PAIR = { user: z.string(), sha1: z.string() };

const SECOND_HASH = 'The other info-hash of a hybrid torrent, which counts as the same content';

const cursor = z.string().meta({ description: 'Pass it with the next request, to any instance' });

const next = z.string().nullable().meta({ description: 'Pass as `after` for the next page; null on the last' });

// ---- Replies ----

export const SiteSchema = z
  .object({ ...SITE, users: count.meta({ description: 'Number of users' }) })
  .meta({ id: 'Site', description: 'The settings of a private tracker' });
export type Site = z.infer<typeof SiteSchema>;

const SUMMARY = { id: z.string(), hasPasskey: z.boolean(), ...USER, ...TOTALS };
export const UserSchema = z.object(SUMMARY).meta({ id: 'User', description: 'A user, with sums over all contents' });
export type User = z.infer<typeof UserSchema>;

export const UsersSchema = z.object({ users: z.array(UserSchema), next, ageMs: AgeSchema }).meta({ id: 'Users' });
export type Users = z.infer<typeof UsersSchema>;

export const TotalsSchema = z
  .object({ ...PAIR, ...TOTALS, ...FACTORS })
  .meta({ id: 'Totals', description: 'The totals of one user in one content, and the factors of this pair alone' });
export type Totals = z.infer<typeof TotalsSchema>;

export const UserDetailSchema = z
  .object({ ...SUMMARY, totals: z.array(TotalsSchema), next, ageMs: AgeSchema })
  .meta({ id: 'UserDetail' });
export type UserDetail = z.infer<typeof UserDetailSchema>;

const SiteContentSchema = z.object({
  sha1: z.string(),
  ...FACTORS,
  secondHash: z.string().nullable().meta({ description: SECOND_HASH }),
  removalReason: z.string().optional().meta({ description: 'Only a removed content has one. It may be empty' }),
});
export type SiteContent = z.infer<typeof SiteContentSchema>;

export const FactorsPageSchema = z
  .object({ contents: z.array(SiteContentSchema), next })
  .meta({ id: 'ContentFactors' });

export const FeedSchema = z
  .object({
    totals: z
      .array(TotalsSchema)
      .meta({ description: 'Current totals, not increments, in the order of their last changes' }),
    cursor,
    hasMore: z.boolean().meta({ description: 'Whether the next page has totals already' }),
  })
  .meta({ id: 'Feed' });
export type Feed = z.infer<typeof FeedSchema>;

export const ClientSchema = z
  .object({
    ...PAIR,
    peerId: z.string().meta({ description: '40 hexadecimal digits' }),
    client: z
      .string()
      .meta({ description: 'Name and version that the peer ID claims, such as qBittorrent 5.0.2, or unknown' }),
    addresses: z
      .array(z.object({ host: z.string(), port: count }))
      .meta({ description: 'At most one of each IP version' }),
    left: count.meta({ description: 'Bytes that the client still lacks; 0 for a seeder' }),
    uploaded: count.meta({ description: 'Bytes in the current run of the client' }),
    downloaded: count,
    firstAnnounceAt: count.meta({ description: 'When the client arrived, Unix time in milliseconds' }),
    lastAnnounceAt: count,
  })
  .meta({ id: 'Client', description: 'A client that has neither stopped nor been silent for two intervals' });
export type Client = z.infer<typeof ClientSchema>;

export const ClientsSchema = z
  .object({ clients: z.array(ClientSchema), next, ageMs: AgeSchema })
  .meta({ id: 'Clients' });
export type Clients = z.infer<typeof ClientsSchema>;

const PresenceSchema = z.object({
  ...PAIR,
  clients: z.array(ClientSchema).meta({ description: 'All that are present now. They replace those of earlier pages' }),
  lastAnnounceAt: count.nullable().meta({
    description: 'Unix time in milliseconds, also of clients that have left; null if none is known',
  }),
});

export const ClientsFeedSchema = z
  .object({
    removedUsers: z.array(z.string()).meta({
      description: 'Users who were removed with all their clients. Apply this first, since an ID may be in use again',
    }),
    pairs: z
      .array(PresenceSchema)
      .meta({ description: 'The pairs of user and content whose clients may have changed' }),
    cursor,
    hasMore: z.boolean().meta({ description: 'Whether the next page has changes already' }),
  })
  .meta({ id: 'ClientsFeed' });
export type ClientsFeed = z.infer<typeof ClientsFeedSchema>;

// ---- Requests ----

const limit = limitOf(MAX_PAGE, DEFAULT_PAGE);

export const UsersQuerySchema = z.object({
  prefix: UserIdSchema.optional().meta({ description: 'Only users whose IDs begin with this' }),
  after: UserIdSchema.optional(),
  limit,
  stale: StaleSchema,
});
export const UserParamsSchema = z.object({ id: UserIdSchema });
export const Sha1PageQuerySchema = z.object({ after: Sha1Schema.optional(), limit });
export const UserQuerySchema = Sha1PageQuerySchema.extend({ stale: StaleSchema });

const pairLimit = limit.meta({ description: 'Pairs of user and content on a page. Each comes with all its clients' });
export const UserClientsQuerySchema = z.object({ after: Sha1Schema.optional(), limit: pairLimit, stale: StaleSchema });
export const ContentClientsQuerySchema = z.object({
  after: text(/^\d{1,9}$/, 'must be `next` of the previous page').optional(),
  limit: pairLimit,
});

export const FeedQuerySchema = z.object({
  cursor: text(/^.{1,64}$/, 'is not one that the feed has returned')
    .optional()
    .meta({ description: 'From the previous reply. Without one, the feed begins with all pairs of user and content' }),
  limit: limitOf(MAX_FEED_PAGE, MAX_PAGE),
});

export const SiteChangeSchema = fields(SITE).partial();
export type SiteChange = z.infer<typeof SiteChangeSchema>;

export const UserChangeSchema = fields({
  id: UserIdSchema,
  passkey: PasskeySchema.nullable()
    .optional()
    .meta({ description: 'Replaces the passkey; null revokes it. The cluster stores only its hash' }),
  ...optional(USER),
});
export type UserChange = z.infer<typeof UserChangeSchema>;

export const UsersChangeSchema = fields({
  users: listOf(UserChangeSchema)
    .optional()
    .meta({ description: 'Users to create or change. Missing fields keep their values' }),
  remove: listOf(UserIdSchema).optional().meta({ description: 'Users to delete with their totals, before the rest' }),
});

export const ContentsChangeSchema = fields({
  contents: listOf(
    fields({
      sha1: Sha1Schema,
      ...optional(FACTORS),
      secondHash: SecondHashSchema.nullable()
        .optional()
        .meta({
          description: `${SECOND_HASH}: its SHA-256, or the first 40 digits. Missing keeps it, null removes it`,
        }),
    }),
  )
    .optional()
    .meta({
      description: 'Contents to put on the allow-list. This undoes a removal. Missing fields keep their values',
    }),
  remove: listOf(Sha1Schema).optional().meta({
    description:
      'Contents to refuse in every admission mode, before the rest. They lose their factors, and keep their totals',
  }),
  reason: ReasonSchema.optional().meta({
    description: 'Clients of the removed contents get "unregistered torrent: REASON"',
  }),
}).refine(({ reason, remove }) => reason === undefined || remove !== undefined, {
  path: ['reason'],
  error: 'needs a list `remove`',
});

export const TotalsChangeSchema = fields({
  user: UserIdSchema,
  sha1: Sha1Schema,
  ...optional({ ...TOTALS, ...FACTORS }),
});
export type TotalsChange = z.infer<typeof TotalsChangeSchema>;

export const TotalsChangesSchema = fields({
  totals: listOf(TotalsChangeSchema).meta({
    description: 'The named fields replace those of the pair. Missing fields keep their values',
  }),
});

export const ClientSelectionSchema = fields({
  sha1: Sha1Schema.optional().meta({ description: 'Only the clients in this content' }),
  peerId: PeerIdSchema.optional().meta({ description: 'Only the clients with this peer ID, 40 hexadecimal digits' }),
});
