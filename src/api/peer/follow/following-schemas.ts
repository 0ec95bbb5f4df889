import { z } from 'zod';
import { Sha1Schema } from '../../schemas.ts';
import { MachinesSchema } from '../share-schemas.ts';

const version = z.int().positive().nullable();

export const VersionSchema = z
  .object({
    number: z.int().positive(),
    key: z.string().meta({ description: "The publisher's key" }),
    isOwn: z.boolean().meta({ description: 'Whether this peer shares it from the files of its user' }),
  })
  .meta({ id: 'Version' });

export const FollowingSchema = z
  .object({
    id: z.string().meta({ description: 'Stays the same from version to version, unlike the sha1' }),
    role: z.enum(['watch', 'follow']).meta({
      description: '`watch`: this peer publishes each change. `follow`: it keeps its copy at the newest version',
    }),
    sha1: Sha1Schema.meta({
      description: 'The content that stands for this path. During an update the list has two, and this is the new one',
    }),
    key: z.string().nullable().meta({ description: "The publisher's key; null until a version is known" }),
    version: version.meta({ description: 'The version that was published last, or that is whole in the folder' }),
    newest: version.meta({ description: 'The highest version that is known' }),
    state: z.enum(['current', 'changing', 'updating', 'waiting', 'paused']).meta({
      description: '`changing`: the source has changes that are not published yet. `waiting`: see `problem`',
    }),
    problem: z.object({ code: z.string(), message: z.string() }).nullable(),
    kept: z
      .array(z.object({ path: z.string(), keptAs: z.string(), why: z.enum(['edited', 'added']) }))
      .meta({ description: 'The last files of the user that updates have given other names' }),
    leftOut: z
      .array(z.object({ path: z.string(), reason: z.string() }))
      .meta({ description: 'The first entries of the source that are not published, without the excluded ones' }),
  })
  .meta({ id: 'Following' });
export type FollowingView = z.infer<typeof FollowingSchema>;

const FollowerSchema = z
  .object({
    id: z.string().meta({ description: 'Distinguishes machines of the same name' }),
    name: z.string().meta({ description: 'Its host name, as it claims' }),
    host: z.string().nullable().meta({ description: 'Its IP address, if known' }),
    version: version.meta({ description: 'The version that is whole there; null if none is' }),
    state: z.enum(['current', 'updating', 'paused', 'failed', 'away']).meta({
      description: '`away`: it has stopped following, or is not heard from',
    }),
    problem: z.string().nullable().meta({ description: 'The code of its problem, such as DISK_FULL' }),
    reason: z
      .string()
      .exactOptional()
      .meta({ description: 'For FILE_OPEN: the problem in words, which name the file' }),
    lastSeen: z.number().meta({ description: 'Unix time in milliseconds' }),
  })
  .meta({ id: 'Follower' });
export type FollowerView = z.infer<typeof FollowerSchema>;

export const FollowersSchema = z
  .object({
    followers: z.array(FollowerSchema),
    absent: MachinesSchema.shape.machines.optional().meta({
      description:
        'The machines that were asked to follow or need an upgrade for it, and are not among the followers; missing if there are none',
    }),
  })
  .meta({ id: 'Followers' });
export type FollowersView = z.infer<typeof FollowersSchema>;

export const AwaitedNameSchema = z
  .object({
    id: z.string(),
    name: z.string(),
    folder: z.string().meta({ description: 'The download folder' }),
    problem: z.string().nullable().meta({ description: 'Why the last attempt failed, unless nobody shared the name' }),
  })
  .meta({ id: 'AwaitedName' });
export type AwaitedNameView = z.infer<typeof AwaitedNameSchema>;

export const AwaitedNamesSchema = z.object({ names: z.array(AwaitedNameSchema) }).meta({ id: 'AwaitedNames' });
