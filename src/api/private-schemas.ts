// The schemas of the API of a private tracker. The rules of schemas.ts apply here too.

import { z } from 'zod';
import {
  CLIENT_PREFIX,
  MAX_CHANGES,
  MAX_CLIENT_PREFIXES,
  MAX_FACTOR,
  MAX_PEERS_PER_CONTENT,
  PASSKEY,
  USER_ID,
} from '../tracker/users/records.ts';
import { DEFAULT_PAGE, MAX_PAGE, Sha1Schema } from './schemas.ts';

export { MAX_CHANGES, MAX_FACTOR, MAX_PEERS_PER_CONTENT };

/** Maximum number of totals on a page of the feed. */
export const MAX_FEED_PAGE = 10_000;

const count = z.int().nonnegative();
const text = (pattern: RegExp, error: string) => z.string({ error }).regex(pattern, { error });
const flag = z.boolean({ error: 'must be true or false' });
const listOf = <Item extends z.ZodType>(item: Item, most = MAX_CHANGES) =>
  z.array(item, { error: 'must be a list' }).max(most, { error: `must have at most ${most} entries` });

/** A misspelt field is refused. Otherwise a site would believe that it has, say, disabled a user. */
const fields = <Shape extends z.ZodRawShape>(shape: Shape) =>
  z.strictObject(shape, { error: `must be an object with no other fields than ${Object.keys(shape).join(', ')}` });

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
};

const TOTALS = {
  uploaded: count.meta({ description: 'Bytes, as the clients reported them' }),
  downloaded: count,
  creditedUpload: count.meta({ description: 'Bytes, multiplied by the factors of the site, the content and the user' }),
  creditedDownload: count,
  seedingSeconds: count,
  completions: count,
};

const next = z.string().nullable().meta({ description: 'Pass as `after` for the next page; null on the last' });

// ---- Replies ----

export const SiteSchema = z
  .object({ ...SITE, users: count.meta({ description: 'Number of users' }) })
  .meta({ id: 'Site', description: 'The settings of a private tracker' });
export type Site = z.infer<typeof SiteSchema>;

const SUMMARY = { id: z.string(), hasPasskey: z.boolean(), ...USER, ...TOTALS };
export const UserSchema = z.object(SUMMARY).meta({ id: 'User', description: 'A user, with sums over all contents' });
export type User = z.infer<typeof UserSchema>;

export const UsersSchema = z.object({ users: z.array(UserSchema), next }).meta({ id: 'Users' });
export type Users = z.infer<typeof UsersSchema>;

export const TotalsSchema = z
  .object({ user: z.string(), sha1: z.string(), ...TOTALS })
  .meta({ id: 'Totals', description: 'The totals of one user in one content' });
export type Totals = z.infer<typeof TotalsSchema>;

export const UserDetailSchema = z
  .object({ ...SUMMARY, totals: z.array(TotalsSchema), next })
  .meta({ id: 'UserDetail' });
export type UserDetail = z.infer<typeof UserDetailSchema>;

export const FactorsPageSchema = z
  .object({ contents: z.array(z.object({ sha1: z.string(), ...FACTORS })), next })
  .meta({ id: 'ContentFactors' });

export const FeedSchema = z
  .object({
    totals: z
      .array(TotalsSchema)
      .meta({ description: 'Current totals, not increments, in the order of their last changes' }),
    cursor: z.string().meta({ description: 'Pass it with the next request, to any instance' }),
    hasMore: z.boolean().meta({ description: 'Whether the next page has totals already' }),
  })
  .meta({ id: 'Feed' });
export type Feed = z.infer<typeof FeedSchema>;

// ---- Requests ----

const limit = limitOf(MAX_PAGE, DEFAULT_PAGE);

export const UsersQuerySchema = z.object({
  prefix: UserIdSchema.optional().meta({ description: 'Only users whose IDs begin with this' }),
  after: UserIdSchema.optional(),
  limit,
});
export const UserParamsSchema = z.object({ id: UserIdSchema });
export const Sha1PageQuerySchema = z.object({ after: Sha1Schema.optional(), limit });

export const FeedQuerySchema = z.object({
  cursor: text(/^.{1,64}$/, 'is not one that the feed has returned')
    .optional()
    .meta({ description: 'From the previous reply. Without one, the feed begins with all totals' }),
  limit: limitOf(MAX_FEED_PAGE, MAX_PAGE),
});

export const SiteChangeSchema = fields(SITE).partial();
export type SiteChange = z.infer<typeof SiteChangeSchema>;

export const UserChangeSchema = fields({
  id: UserIdSchema,
  passkey: PasskeySchema.nullable()
    .optional()
    .meta({ description: 'Replaces the passkey; null revokes it. The cluster stores only its hash' }),
  ...z.object(USER).partial().shape,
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
      uploadFactor: FACTORS.uploadFactor.default(1),
      downloadFactor: FACTORS.downloadFactor.default(1),
    }),
  )
    .optional()
    .meta({ description: 'Contents to put on the allow-list, with their factors' }),
  remove: listOf(Sha1Schema)
    .optional()
    .meta({ description: 'Contents to take off the allow-list, before the rest. Their totals stay' }),
});
