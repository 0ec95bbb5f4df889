// Sharing and sending: what to share, the progress of a share, uploads, the folders to choose from, and offers between
// machines.

import { z } from 'zod';
import { MAX_ENTRIES, TARGET_PATTERN } from '../../sharing/base/limits.ts';
import { Sha1Schema } from '../schemas.ts';
import {
  bytes,
  count,
  flag,
  LackSchema,
  MAX_NAME_BYTES,
  MAX_TEXT,
  newFolder,
  StallSchema,
  text,
} from './field-schemas.ts';

/** Maximum number of names of machines, of trackers, and of patterns in a request. */
const MAX_TARGETS = 1_000;
const MAX_TRACKERS = 100;
const MAX_EXCLUDED = 1_000;

export const SendSchema = z.strictObject({
  to: z.array(z.string().regex(TARGET_PATTERN)).min(1).max(MAX_TARGETS).meta({
    description: 'Names or IP addresses of machines, labels that they were given with `peer --label`, or `all`',
  }),
});

const update = z.boolean().optional().meta({
  description: 'Makes the earlier delivery equal to it. Replaced files are not kept, and edits get another name',
});
const keepEdits = z.boolean().optional().meta({
  description: 'An edit stays in its file unless the sender changed that file, and is no failure',
});
const keepOthers = z.boolean().optional().meta({
  description: 'Adds the machines to the open delivery of the same files, in place of ending it',
});

export const OfferToSchema = SendSchema.extend({
  keepEdits,
  keepOthers,
  update,
  follow: z.boolean().optional().meta({
    description: 'Asks the machines to follow a watched content. The offer then lasts through all its versions',
  }),
});

const privatelyTo = SendSchema.shape.to
  .optional()
  .meta({ description: 'Sends it privately to these machines, labels or addresses, instead of sharing it' });

const torrentChoices = {
  to: privatelyTo,
  update,
  keepEdits,
  keepOthers,
  trackers: z
    .array(text.regex(/^(?:udp|https?):\/\/\S+$/i, 'must be the URL of a tracker'))
    .max(MAX_TRACKERS)
    .optional()
    .meta({ description: 'URLs of trackers to put into the torrent' }),
  isPrivate: z.boolean().optional().meta({ description: 'Peers find each other only through `trackers`' }),
  willOffer: z.boolean().optional().meta({
    description:
      'Whether it will be offered to machines. Until then, no other path with equal files takes over its info hash',
  }),
  leaveOutChanging: z.boolean().optional().meta({
    description: 'Leave out the files that vanish or keep changing during the hashing, instead of failing with CHANGED',
  }),
  watch: z.boolean().optional().meta({ description: 'Publish a new version whenever the path has changed' }),
  exclude: z.array(text).max(MAX_EXCLUDED).optional().meta({
    description:
      'Leaves out what matches these patterns, which have the syntax of `.gitignore`. The folder remembers them',
  }),
  include: z.array(text).max(MAX_EXCLUDED).optional().meta({
    description:
      'Exact paths inside the folder, absolute or relative to it. Each lets a secret or a received file leave, and lifts the exclusions of that path. `.` lifts all remembered exclusions',
  }),
  followLinks: z.boolean().optional().meta({
    description: 'Shares what is behind links that lead outside the folder. A peer with a share folder refuses this',
  }),
};

export const SharePathSchema = z.union([
  z.strictObject({
    path: text.meta({ description: 'A file or folder on the machine of the peer, as an absolute path' }),
    ...torrentChoices,
  }),
  z.strictObject({
    ...torrentChoices,
    entry: z
      .string()
      .max(MAX_TEXT)
      .meta({ description: 'A file or folder in `browseFolder`, as a relative path with slashes' }),
  }),
]);

const leftOutReason = z.string().meta({
  description:
    'unreadable, invalid-name, outside-link, broken-link, link-loop, special-file, temporary, own-data, secret, received, excluded, excluded-before or ignored. Later releases may add more',
});

export const LeftOutGroupSchema = z.object({
  reason: leftOutReason,
  why: z.string().meta({ description: 'The reason in words' }),
  count,
  paths: z.array(z.string()).meta({ description: 'The first few, inside the shared folder' }),
});

export const ShareSchema = z
  .object({
    id: z.int().positive(),
    path: z.string(),
    to: z.array(z.string()).optional().meta({ description: 'Only if it is sent privately: to whom' }),
    state: z.enum(['receiving', 'waiting', 'hashing', 'done', 'failed']).meta({
      description:
        'An upload starts with `receiving`. `waiting`: other shares are being hashed first. `done`: it is shared',
    }),
    bytesReceived: bytes.nullable().meta({ description: 'Bytes of an upload; null if this is not an upload' }),
    filesFound: count
      .optional()
      .meta({ description: 'The progress of a long scan. It counts only while `size` is null' }),
    bytesHashed: bytes,
    size: bytes.nullable().meta({ description: 'Total bytes; null until all files have been listed' }),
    sha1: Sha1Schema.nullable().meta({ description: 'Known when the state is `done`' }),
    skipped: count.meta({
      description: 'Files and folders that are not shared because a torrent cannot contain their names',
    }),
    leftOut: z.array(LeftOutGroupSchema).meta({ description: 'Everything that is not shared, by reason' }),
    error: z.object({ code: z.string(), message: z.string() }).nullable(),
  })
  .meta({ id: 'Share' });
export type ShareView = z.infer<typeof ShareSchema>;

export const ShareDetailsSchema = ShareSchema.extend({
  magnet: z.string().nullable().meta({ description: 'Known when the state is `done`' }),
  skippedNames: z.array(z.string()).meta({ description: 'The files and folders that `skipped` counts' }),
  leftOutEntries: z
    .array(z.object({ path: z.string(), reason: leftOutReason }))
    .meta({ description: 'Each path that `leftOut` counts. A folder stands for everything in it' }),
}).meta({ id: 'ShareDetails' });

export const SharesSchema = z.object({ shares: z.array(ShareSchema) }).meta({ id: 'Shares' });
export const ShareParamsSchema = z.object({ id: z.coerce.number().int().positive() });

const answerTo = Sha1Schema.optional().meta({ description: 'With `to`: the ID of the received item that it answers' });

export const UploadQuerySchema = z.object({
  name: z.string().min(1).max(MAX_NAME_BYTES).meta({ description: 'File name, without a path' }),
  to: z.preprocess((to) => (typeof to === 'string' ? [to] : to), privatelyTo),
  keepEdits: flag,
  keepOthers: flag,
  answerTo,
});

/** A folder that is being uploaded. The client chooses a new ID for each. */
export const FolderUploadParamsSchema = z.object({ id: z.uuid() });
export const FolderFileQuerySchema = z.object({
  path: text.meta({ description: 'Path of the file inside the folder, with slashes' }),
});
export const ShareUploadedSchema = z.strictObject({
  name: z.string().min(1).max(MAX_NAME_BYTES).meta({ description: 'Name of the folder' }),
  to: privatelyTo,
  keepEdits,
  keepOthers,
  answerTo,
});

export const FolderQuerySchema = z.object({
  path: z
    .string()
    .max(MAX_TEXT)
    .default('')
    .meta({ description: 'Relative path with slashes; empty for `browseFolder` itself' }),
});

export const FolderSchema = z
  .object({
    path: z.string(),
    entries: z
      .array(
        z.object({
          name: z.string(),
          kind: z.enum(['file', 'folder']),
          size: bytes.nullable().meta({ description: 'Bytes of a file' }),
          modified: z.number().meta({ description: 'Unix time, milliseconds' }),
        }),
      )
      .meta({ description: 'Folders first, then files, each ordered by name. Links and hidden files are skipped' }),
    isComplete: z
      .boolean()
      .meta({ description: `False if the folder has more than ${MAX_ENTRIES} entries; then some are missing` }),
  })
  .meta({ id: 'Folder' });

// ---- Sending to other machines ----

export const OfferSchema = z
  .object({
    id: z.string().meta({ description: 'Distinguishes offers of one content' }),
    sha1: Sha1Schema,
    name: z.string(),
    size: bytes,
    files: z.int().optional().meta({ description: 'Number of files in a folder, as the sender claims' }),
    isCorrection: z.boolean().meta({
      description: 'Whether it may replace files that this sender has delivered before',
    }),
    from: z.string().meta({ description: 'Name of the offering machine, as it claims' }),
    host: z.string().meta({ description: 'Address of the offering machine' }),
    isPrivate: z.literal(true).optional().meta({ description: 'It is sent privately, with `send`' }),
    code: z.string().optional().meta({ description: 'For a private offer: accept it only if the sender shows this' }),
    answerTo: z
      .string()
      .optional()
      .meta({ description: 'The ID of the hand-out that it answers, as the sender claims' }),
    isMirror: z.literal(true).optional().meta({
      description: 'The files that it replaces or deletes in an earlier delivery are not kept',
    }),
    isUpdate: z.literal(true).optional().meta({ description: 'Like `isMirror`, for a public content' }),
    keepsEdits: z.literal(true).optional().meta({
      description: 'A correction leaves edits in the files that the sender has not changed',
    }),
    isFollowed: z.literal(true).optional().meta({
      description: 'Accepting it follows its publisher, so it keeps changing. `sha1` then only identifies the offer',
    }),
  })
  .meta({ id: 'Offer' });
export type OfferView = z.infer<typeof OfferSchema>;

export const OffersSchema = z.object({ offers: z.array(OfferSchema) }).meta({ id: 'Offers' });

export const OfferQuerySchema = z.object({
  id: text.optional().meta({
    description:
      'The `id` of the offer. Accepting needs it if several offers of the content differ, or with `isFollowed` or `isUpdate`',
  }),
});

export const AcceptOfferSchema = z
  .strictObject({
    folder: newFolder,
    inBulk: z.boolean().optional().meta({
      description:
        'The user accepts many offers together. Each is saved in a folder `from-MACHINE` inside `folder`, with the address if machines share a name. An offer with `isMirror`, `isUpdate` or `isFollowed` is refused with NOT_IN_BULK, and keeps waiting',
    }),
  })
  .nullish();

export const MachinesSchema = z
  .object({
    to: z.array(z.string()).meta({ description: 'Whom it is delivered to; empty if it is not, or that was withdrawn' }),
    isSearchComplete: z
      .boolean()
      .optional()
      .meta({ description: 'true if every machine that is there has answered; missing while more may appear' }),
    machines: z.array(
      z.object({
        id: z.string().meta({ description: 'Distinguishes machines of the same name' }),
        name: z.string(),
        host: z.string().nullable().meta({ description: 'null until it answers' }),
        state: z.enum(['silent', 'asked', 'declined', 'downloading', 'paused', 'incomplete', 'done']).meta({
          description: '`silent`: no report for a while, or none yet. `asked`: its user has not decided yet',
        }),
        bytesDone: bytes,
        bytesPerSecond: bytes,
        reason: z.string().nullable().meta({ description: 'Why it does not continue' }),
        stall: StallSchema.optional(),
        mistake: z.enum(['key', 'name']).optional().meta({
          description: 'Only if it is `silent`, and waiting will not help: the keys differ, or the name is mistyped',
        }),
        isAmbiguous: z.boolean().optional().meta({
          description: 'Only with the mistake `name`: the target means several logins, so none gets a private content',
        }),
        needsUpgrade: z.boolean().optional().meta({
          description:
            'Only if it is `paused`: it gets no offer, until it or this machine is upgraded. `reason` says which',
        }),
        code: z
          .string()
          .optional()
          .meta({ description: 'For both users to compare, if it is sent privately without a key' }),
        savedAs: z.string().optional().meta({ description: 'Its name on that machine, once it has arrived' }),
        replacedSource: z
          .string()
          .optional()
          .meta({ description: 'For an update: your other path of the same name, whose delivery it replaces there' }),
        isBeside: z.boolean().optional().meta({ description: 'That is another name, because its own was taken' }),
        lacks: z.array(LackSchema).optional().meta({
          description:
            'The files, links and folders that its copy lacks, once all bytes have arrived. It is `incomplete` then',
        }),
        edits: z.object({ kept: count, setAside: count }).optional().meta({
          description: "Files of its user that stay in place of the sender's, and those that got another name",
        }),
        replaced: z.object({ folder: z.string(), files: z.number() }).optional().meta({
          description:
            'The name of a folder beside the delivered one, where it keeps the files that this delivery has replaced or deleted',
        }),
      }),
    ),
  })
  .meta({ id: 'Machines' });
export type MachinesView = z.infer<typeof MachinesSchema>;
