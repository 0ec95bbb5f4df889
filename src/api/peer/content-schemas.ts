// The contents of a peer: their state, how to add and resume them, their pieces and peers, and the list of the cluster.

import { z } from 'zod';
import { PIECE_ACTIVE, PIECE_HERE } from '../../sharing/base/limits.ts';
import { ContentSchema, ContentsSchema, Sha1Schema } from '../schemas.ts';
import {
  bytes,
  count,
  flag,
  LackSchema,
  MAX_TEXT,
  NotCopiedSchema,
  newFolder,
  ProxiesSchema,
  StallSchema,
  text,
} from './field-schemas.ts';
import { FollowingSchema, VersionSchema } from './follow/following-schemas.ts';
import { DeliverySchema } from './send/delivery-schemas.ts';

/** Maximum number of peers, and of patterns, in a request. */
const MAX_PEERS = 100;
const MAX_PATTERNS = 100;

const WebSeedSchema = z
  .object({
    url: z.string().meta({ description: 'Without password and query' }),
    state: z.enum(['idle', 'active', 'resting', 'refused']).meta({
      description: '`resting`: it failed and will be tried again. `refused`: a torrent may not name this address',
    }),
    downloaded: bytes,
    downSpeed: bytes,
    problem: z.string().nullable().meta({ description: 'Its latest problem, such as a file that it lacks' }),
  })
  .meta({ id: 'WebSeed' });
export type WebSeedView = z.infer<typeof WebSeedSchema>;

const TrackerSchema = z
  .object({
    url: z.string().meta({ description: 'Anything that may be a passkey is replaced by `***`' }),
    isCluster: z
      .boolean()
      .optional()
      .meta({ description: 'True for the cluster that this peer has found or was given' }),
    state: z.enum(['unused', 'asking', 'working', 'failed']).meta({
      description:
        '`working` and `failed` tell how the last announce ended. `asking`: the first one has not ended yet. `unused`: the content is paused, or another tracker is used in its place',
    }),
    message: z.string().nullable().meta({ description: 'Why it failed, or its warning' }),
    peers: count.nullable().meta({ description: 'The number of addresses in its last reply' }),
    seeders: count.nullable(),
    leechers: count.nullable(),
    lastAnnounce: z.number().nullable().meta({ description: 'Unix time in milliseconds' }),
    nextAnnounce: z.number().nullable().meta({
      description: 'Unix time in milliseconds; null while it is being asked, and if no announce is planned',
    }),
  })
  .meta({ id: 'ContentTracker' });
export type TrackerView = z.infer<typeof TrackerSchema>;

const TakenSchema = z
  .object({
    count,
    files: z
      .array(z.object({ path: z.string(), why: z.enum(['edited', 'missing']) }))
      .meta({ description: 'The first 100, with absolute paths' }),
    isNew: z.boolean().meta({ description: 'False if an earlier run of the peer has found them all' }),
  })
  .meta({
    id: 'Taken',
    description:
      'Only if the user has moved, deleted or edited files of a finished download. They are not shared, and resuming downloads them again',
  });

const UpdateSchema = z
  .object({
    from: Sha1Schema.meta({ description: 'The version that is replaced' }),
    state: z.enum(['updating', 'updated', 'unchanged']).meta({
      description: '`updating`: the folder still has that version. `unchanged`: it had the new one already',
    }),
    kept: z
      .array(z.object({ path: z.string(), keptAs: z.string(), why: z.enum(['edited', 'added']) }))
      .meta({ description: 'Files of the user that have made way for the new version, by their absolute paths' }),
    replaced: z
      .object({ folder: z.string(), files: z.int() })
      .optional()
      .meta({ description: 'After a repeated send: where the replaced and deleted files are kept, and their number' }),
  })
  .meta({ id: 'Update', description: 'Only for a content that replaces an earlier download' });

const WebSchema = z
  .object({
    id: Sha1Schema.meta({
      description:
        'Stands in `sha1` while the file is unfinished, or if it is not shared. It has no pieces, peers or torrent then. Routes take this ID afterwards too',
    }),
    url: z.string().meta({ description: 'Without password and query' }),
    sha256: z.string().nullable().meta({ description: 'null until it is known' }),
    digestFrom: z.enum(['user', 'server', 'download']).nullable().meta({
      description: '`download`: nobody has named it, so it was computed from what the server sent',
    }),
    isShared: z.boolean().meta({ description: 'Whether neighbours may get it from this peer' }),
    step: z.enum(['asking', 'checking', 'waiting', 'fetching', 'copying']).nullable().meta({
      description:
        '`waiting` is for another machine, `fetching` from the server, and `copying` from neighbours; null while it is paused or complete',
    }),
    fetcher: z
      .object({ name: z.string(), bytes })
      .nullable()
      .meta({ description: 'The machine that it waits for, and how far that claims to be' }),
    fromServer: bytes.meta({ description: 'The part of `downloaded` that has come from the server' }),
    notes: z.array(z.string()).meta({ description: 'What the user should know. The list only grows' }),
  })
  .meta({ id: 'Web', description: 'Only for a file from a web server' });

const ratio = z
  .number()
  .nonnegative()
  .meta({ description: 'Bytes uploaded per byte of the content; 0 means no limit' });
const seconds = z.int().nonnegative().meta({ description: 'Time spent seeding; 0 means no limit' });

export const ItemLimitsSchema = z.strictObject({ ratio: ratio.optional(), seconds: seconds.optional() }).meta({
  id: 'ItemLimits',
  description: 'A complete download stops seeding at the first limit that it reaches. Omitted limits stay as they are',
});

export const PeerContentSchema = z
  .object({
    id: Sha1Schema.meta({
      description:
        'Names the file or folder through all its versions, until it is removed. Routes take it in place of a sha1',
    }),
    sha1: Sha1Schema,
    name: z.string().nullable(),
    size: bytes.nullable().meta({ description: 'Bytes; null until the metadata is known' }),
    folder: z.string().meta({ description: 'Folder that contains the file or folder of this content' }),
    savedAs: z
      .string()
      .nullable()
      .meta({ description: 'Name of its file or folder on disk; null until the metadata is known' }),
    state: z.enum(['metadata', 'checking', 'downloading', 'seeding', 'paused']).meta({
      description: '`metadata`: looking for peers that know its files. `seeding`: complete and shared with others',
    }),
    reason: z
      .string()
      .nullable()
      .meta({ description: 'Why it is paused; null if the user paused it, or if it has finished seeding' }),
    reasonCode: z.string().nullable().meta({
      description:
        'The reason as a code. FILE_EXISTS or FOLDER_EXISTS: a file or folder of the user has the same name; resume with `overwrite`, `folder` or `saveAs`',
    }),
    filesInTheWay: z.array(z.string()).readonly().optional().meta({
      description: "With FILE_EXISTS: the user's files that `overwrite` would replace, edited ones included",
    }),
    stall: StallSchema.optional(),
    isPrivate: z.boolean(),
    delivery: DeliverySchema.optional(),
    sentBy: z.string().optional().meta({
      description: 'Only for a content that was sent privately: the name of the sending machine, as it claims',
    }),
    handOut: z.string().optional().meta({
      description:
        "Only for a received content: the ID of the sender's hand-out. Its first half is the same for all classes that get one path",
    }),
    replyTo: z.string().optional().meta({
      description: 'Only for a received content: a target for sending that means the login that has sent it',
    }),
    answerTo: z
      .array(z.object({ handOut: z.string(), machine: z.string(), isUnchanged: z.boolean() }))
      .optional()
      .meta({ description: "Only for a hand-in: the hand-outs of this peer's user that it names" }),
    added: z
      .number()
      .nullable()
      .meta({ description: 'When it was added, Unix time in milliseconds; null if that is not recorded' }),
    bytesDone: bytes.meta({ description: 'Bytes downloaded and verified' }),
    bytesLeft: bytes.nullable().meta({
      description: 'Missing bytes of the files that the user wants; null until the metadata is known',
    }),
    downloaded: bytes.meta({ description: 'Bytes received from peers since the peer started' }),
    uploaded: bytes.meta({ description: 'Bytes sent to peers since the peer started' }),
    totals: z.object({ downloaded: bytes, uploaded: bytes, seedingSeconds: count }).optional().meta({
      description: 'The same in all runs together, and the time spent seeding; missing until its files are open',
    }),
    seedingLimits: z
      .object({ ratio, seconds })
      .optional()
      .meta({ description: 'Its own limits, or else those of the peer; missing if it has none' }),
    hasFinishedSeeding: z.boolean().optional().meta({
      description: 'True if it is complete, and paused because it has reached a limit. Resuming it lifts that limit',
    }),
    downloadSaved: bytes.optional().meta({
      description: 'The part of `downloaded` that compression has kept off the network; missing if there is none',
    }),
    uploadSaved: bytes.optional().meta({ description: 'The same for `uploaded`' }),
    reused: bytes.optional().meta({
      description:
        'Bytes that did not have to be received since the peer started: zeros, repeats and parts of earlier versions; missing if there are none',
    }),
    reuseSpeed: bytes.optional().meta({ description: 'Bytes per second by which `reused` grows' }),
    lacks: z.array(LackSchema).optional().meta({
      description:
        'What the copy lacks even with all its bytes. For a content that is shared here, what all its copies lack',
    }),
    notCopied: z.array(NotCopiedSchema).optional().meta({
      description: 'The part of `lacks` that this disk could not take; missing if there is none',
    }),
    isManifestMissing: z.boolean().optional().meta({
      description:
        'True if all files are there, but no peer sent the links, empty folders, modes and times that the content is known to have. Adding it again tries again',
    }),
    awaitsChoice: z.boolean().optional().meta({
      description: 'True if a preview has its list of files. Resuming it then downloads the chosen ones',
    }),
    downSpeed: bytes.meta({ description: 'Bytes per second' }),
    upSpeed: bytes.meta({ description: 'Bytes per second' }),
    peers: count.meta({ description: 'Connected peers' }),
    seeders: count
      .nullable()
      .meta({ description: 'Peers with the complete content, as last reported by the trackers' }),
    leechers: count
      .nullable()
      .meta({ description: 'Peers that are still downloading, as last reported by the trackers' }),
    trackerError: z.string().nullable().meta({ description: 'Why the last announce failed' }),
    isShared: z
      .boolean()
      .optional()
      .meta({ description: 'Whether this peer shares or sends it from the files of its user' }),
    isWithoutTracker: z.boolean().optional().meta({
      description: 'True if `trackerError` only says that the network has no tracker. The content needs none',
    }),
    trackerWarning: z.string().nullable().meta({
      description: 'Message for the user in the last reply of a tracker, for example that it does not list this peer',
    }),
    trackers: z.array(TrackerSchema).optional().meta({
      description:
        'The trackers of its torrent or link, and the cluster once that has answered; missing if there are none',
    }),
    wrongPieces: count.meta({
      description: 'Pieces that arrived with wrong data since the peer started; they are downloaded again',
    }),
    wrongFrom: z
      .string()
      .nullable()
      .meta({ description: 'HOST:PORT of the last peer that certainly sent wrong data; null if there is none' }),
    taken: TakenSchema.optional(),
    update: UpdateSchema.optional(),
    kept: UpdateSchema.shape.kept
      .optional()
      .meta({ description: 'The last 100 files of the user that any of its updates has renamed' }),
    copies: z
      .array(z.object({ id: z.string(), path: z.string(), hasChanged: z.boolean().optional() }))
      .optional()
      .meta({
        description:
          'The other paths from which the same files are shared. One takes over when this one changes or is removed',
      }),
    publicIn: z.string().optional().meta({
      description:
        'Only if it was sent privately, but has files that are public anyway: the shared folder that has them',
    }),
    web: WebSchema.optional(),
    feed: z
      .object({ id: z.string(), isRetired: z.boolean() })
      .optional()
      .meta({ description: 'Only if a feed lists it, or has retired it' }),
    webSeeds: z.array(WebSeedSchema).optional().meta({
      description:
        'The web seeds of its torrent that were tried; missing if there are none. They do not count as `peers`',
    }),
    unlistedWebSeeds: z.number().int().optional().meta({
      description: 'The number of further web seeds that were tried. `webSeeds` lists at most 200, those in use first',
    }),
    version: VersionSchema.optional().meta({ description: 'Missing if its publisher is not known to number versions' }),
    following: FollowingSchema.optional().meta({ description: 'Only if its path is watched or followed' }),
  })
  .meta({ id: 'PeerContent' });
export type PeerContentView = z.infer<typeof PeerContentSchema>;

export const ContentParamsSchema = z.object({
  sha1: Sha1Schema.meta({ description: 'The sha1 of a content, or its `id`, which stands for its newest version' }),
});

export const PeerContentsSchema = z.object({ contents: z.array(PeerContentSchema) }).meta({ id: 'PeerContents' });

const saveAs = text.optional().meta({
  description:
    'Name for the file or folder on disk; by default the name given as `content`, or else the name in the torrent',
});

/** What to do if a file or folder of the user has the same name. */
export const ResumeSchema = z
  .strictObject({
    keepEdits: z.boolean().optional().meta({
      description:
        'Leave the edits in a finished download as they are, in place of asking for the original files again',
    }),
    overwrite: z.boolean().optional().meta({ description: 'Replace the existing files' }),
    folder: text.optional().meta({ description: 'Start again in another folder, an absolute path' }),
    saveAs: text.optional().meta({ description: 'Start again under another name' }),
  })
  .nullish();

export const AddContentSchema = z.strictObject({
  content: text.meta({
    description:
      'A sha1, a magnet link, the path or URL of a torrent file, the URL of any other file, or a name from the list of contents',
  }),
  name: z
    .string()
    .max(MAX_TEXT)
    .optional()
    .meta({ description: 'Name to show until the metadata is known, if `content` is a sha1' }),
  folder: newFolder,
  saveAs,
  overwrite: z
    .boolean()
    .default(false)
    .meta({ description: 'Replace existing files of the user that have the same names' }),
  peers: z
    .array(z.strictObject({ host: z.string().min(1).max(253), port: z.int().min(1).max(65_535) }))
    .max(MAX_PEERS)
    .default([]),
  files: z.array(text).min(1).max(MAX_PATTERNS).optional().meta({
    description: 'Download only the files and folders that match one of these patterns, such as `*.mkv`',
  }),
  sequential: z.boolean().default(false).meta({ description: 'Download in order, from beginning to end' }),
  update: z.boolean().default(false).meta({
    description:
      'Replace the earlier download of that name in the folder, and keep what the user has added or edited. A name leads only to a later version from the same publisher',
  }),
  atomic: z.boolean().default(false).meta({
    description: 'Like `update`, but each version gets a read-only folder, and the path is a link to the newest one',
  }),
  previous: z.boolean().default(false).meta({
    description: 'Bring back the version that the last update replaced; `content` is the name of the download',
  }),
  seedingLimits: ItemLimitsSchema.optional(),
  paused: z.boolean().default(false).meta({ description: 'Add the content without starting the download' }),
  follow: z.boolean().default(false).meta({
    description: 'Keep it at the newest version of its publisher. This also works for a download that the peer has',
  }),
  publisher: z
    .string()
    .regex(/^[0-9a-f]{64}$/)
    .optional()
    .meta({ description: 'The key of the only publisher whose versions count' }),
  sha256: text.optional().meta({
    description: 'For the URL of a file: its SHA-256, or the absolute path or the URL of a list such as SHA256SUMS',
  }),
  headers: z.record(z.string().max(MAX_TEXT), z.string().max(MAX_TEXT)).optional().meta({
    description: 'For a URL: request headers, such as Authorization. They do not follow a redirect to another origin',
  }),
  proxies: ProxiesSchema,
  share: z.boolean().optional().meta({
    description:
      'For the URL of a file: ask neighbours for it, and serve it to them. Otherwise they learn nothing of it',
  }),
  preview: z
    .boolean()
    .default(false)
    .meta({ description: 'Get only the list of files. Choose among them, then resume the content to download it' }),
});

export const AwaitNameSchema = AddContentSchema.pick({
  folder: true,
  peers: true,
  files: true,
  sequential: true,
  atomic: true,
  publisher: true,
}).extend({ name: text.regex(/^[^/\\]+$/).meta({ description: 'The whole name of a content' }) });

export const AddedContentSchema = PeerContentSchema.extend({
  warnings: z
    .array(z.string())
    .optional()
    .meta({ description: 'Things that the user should know; omitted if there are none' }),
}).meta({ id: 'AddedContent' });

export const AddContentQuerySchema = z.object({
  strict: flag.meta({
    description:
      'Fails, and changes nothing, if the peer has the content in another folder, or without a match for `files`, or complete from another `publisher`',
  }),
});

/** The same options for an uploaded torrent file. */
export const AddTorrentQuerySchema = z.object({
  folder: newFolder,
  saveAs,
  overwrite: flag,
  sequential: flag,
  update: flag,
  paused: flag,
});

// ---- The list of the cluster ----

/** The reply of an instance without its log index. */
export const ClusterContentsSchema = ContentsSchema.omit({ appliedIndex: true })
  .extend({
    contents: z.array(
      ContentSchema.extend({
        sharedBy: z.array(z.string()).optional().meta({
          description:
            'Machines in this network whose users shared it, as they call themselves; missing if no machine there has it',
        }),
      }),
    ),
  })
  .meta({ id: 'ClusterContents' });
export type ClusterContentsView = z.infer<typeof ClusterContentsSchema>;

// ---- Pieces and peers of a content ----

export const PiecesSchema = z
  .object({
    pieceLength: count.meta({ description: 'Bytes per piece; the last one may be shorter' }),
    pieceCount: count,
    have: z.string().meta({
      description: 'Base64 of a bit field with one bit per piece, starting with the highest bit of the first byte',
    }),
  })
  .meta({ id: 'Pieces' });

export const PieceMapSchema = z
  .object({
    pieceLength: count.meta({ description: 'Bytes per piece; the last one may be shorter' }),
    pieceCount: count,
    map: z.base64().meta({
      description: `Base64 of one byte per piece: ${PIECE_HERE} if the peer has it, ${PIECE_ACTIVE} if it is being downloaded, otherwise the number of connected peers that have it`,
    }),
  })
  .meta({ id: 'PieceMap' });
export type PieceMapView = z.infer<typeof PieceMapSchema>;

/** A run of changed pieces: the index of the first one, and their bytes in the piece map as base64. */
export const PieceRunSchema = z.tuple([count, z.base64()]);
export type PieceRun = z.infer<typeof PieceRunSchema>;

export const ConnectedPeerSchema = z
  .object({
    host: z.string(),
    port: z.int(),
    incoming: z.boolean().meta({
      description: 'Whether the other peer opened the connection; if so, `port` is not the port on which it listens',
    }),
    transport: z.enum(['tcp', 'utp']),
    isEncrypted: z.boolean().meta({ description: 'Whether the connection is encrypted' }),
    client: z.string(),
    pieces: count.meta({ description: 'Number of pieces that it has' }),
    downSpeed: bytes,
    upSpeed: bytes,
    isChoking: z.boolean().meta({ description: 'Whether it currently refuses to send us data' }),
    amChoking: z.boolean().meta({ description: 'Whether we currently refuse to send it data' }),
    isInterested: z.boolean().meta({ description: 'Whether it wants data from us' }),
    amInterested: z.boolean().meta({ description: 'Whether we want data from it' }),
  })
  .meta({ id: 'ConnectedPeer' });
export type ConnectedPeerView = z.infer<typeof ConnectedPeerSchema>;

export const PeersSchema = z.object({ peers: z.array(ConnectedPeerSchema) }).meta({ id: 'ConnectedPeers' });

export const StallQuerySchema = z.object({
  afterMs: z.coerce.number().nonnegative().meta({ description: 'How long there must have been no progress' }),
});

export const StallReplySchema = z.object({ stall: StallSchema.optional() });
