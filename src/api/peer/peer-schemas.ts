// The schemas of the JSON of a peer's API. The server uses them for validation and documentation, the pages for parsing. Import
// nothing but zod, other schemas and the peer's limits here, so that the pages can bundle this file.

import { z } from 'zod';
import { MAX_ENTRIES, MAX_SAMPLES, PIECE_ACTIVE, PIECE_HERE, TARGET_PATTERN } from '../../peer/control/limits.ts';
import { ContentSchema, ContentsSchema, Sha1Schema } from '../schemas.ts';
import { FollowingSchema, VersionSchema } from './following-schemas.ts';

export * from '../../peer/control/limits.ts';

/** Maximum number of peers in a request. */
const MAX_PEERS = 100;
/** Maximum number of patterns, and of trackers, in a request. */
const MAX_PATTERNS = 100;
const MAX_TRACKERS = 100;
const MAX_EXCLUDED = 1_000;
/** Longest path, link or name, characters. */
export const MAX_TEXT = 16 * 1024;
/** Longest file name in UTF-8: the limit of common file systems. */
export const MAX_NAME_BYTES = 255;
/** Minimum time between two `changes` events. */
export const LOOK_MS = 100;

export const bytes = z.number().nonnegative();
export const count = z.int().nonnegative();
export const text = z.string().min(1).max(MAX_TEXT);

const NotCopiedSchema = z.object({
  what: z.enum(['link', 'folder', 'mode', 'time']),
  reason: z.string(),
  count,
  paths: z.array(z.string()).meta({ description: "The first 20, inside the content's folder; empty for that folder" }),
});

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

const UpdateSchema = z
  .object({
    from: Sha1Schema.meta({ description: 'The version that is replaced' }),
    state: z.enum(['updating', 'updated', 'unchanged']).meta({
      description: '`updating`: the folder still has that version. `unchanged`: it had the new one already',
    }),
    kept: z
      .array(z.object({ path: z.string(), keptAs: z.string(), why: z.enum(['edited', 'added']) }))
      .meta({ description: 'Files of the user that have made way for the new version, by their absolute paths' }),
  })
  .meta({ id: 'Update', description: 'Only for a content that replaces an earlier download' });

export const PeerContentSchema = z
  .object({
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
    reason: z.string().nullable().meta({ description: 'Why it is paused; null if the user paused it' }),
    reasonCode: z.string().nullable().meta({
      description:
        'The reason as a code. FILE_EXISTS or FOLDER_EXISTS: a file or folder of the user has the same name; resume with `overwrite`, `folder` or `saveAs`',
    }),
    isPrivate: z.boolean(),
    sentBy: z.string().optional().meta({
      description: 'Only for a content that was sent privately: the name of the sending machine, as it claims',
    }),
    added: z
      .number()
      .nullable()
      .meta({ description: 'When it was added, Unix time in milliseconds; null if an earlier release added it' }),
    bytesDone: bytes.meta({ description: 'Bytes downloaded and verified' }),
    bytesLeft: bytes.nullable().meta({
      description: 'Missing bytes of the files that the user wants; null until the metadata is known',
    }),
    downloaded: bytes.meta({ description: 'Bytes received from peers since the peer started' }),
    uploaded: bytes.meta({ description: 'Bytes sent to peers since the peer started' }),
    reused: bytes.optional().meta({
      description:
        'Bytes that did not have to be received since the peer started: zeros, repeats and parts of earlier versions; missing if there are none',
    }),
    reuseSpeed: bytes.optional().meta({ description: 'Bytes per second by which `reused` grows' }),
    notCopied: z.array(NotCopiedSchema).optional().meta({
      description: 'The links, folders, modes and times that could not be copied; missing if there are none',
    }),
    isManifestMissing: z.boolean().optional().meta({
      description:
        'True if all files are there, but no peer sent the links, empty folders, modes and times that the content is known to have. Adding it again tries again',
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
    trackerWarning: z.string().nullable().meta({
      description: 'Message for the user in the last reply of a tracker, for example that it does not list this peer',
    }),
    wrongPieces: count.meta({
      description: 'Pieces that arrived with wrong data since the peer started; they are downloaded again',
    }),
    wrongFrom: z
      .string()
      .nullable()
      .meta({ description: 'HOST:PORT of the last peer that certainly sent wrong data; null if there is none' }),
    update: UpdateSchema.optional(),
    webSeeds: z.array(WebSeedSchema).optional().meta({
      description:
        'The web seeds of its torrent that were tried; missing if there are none. They do not count as `peers`',
    }),
    version: VersionSchema.optional().meta({ description: 'Missing if its publisher is not known to number versions' }),
    following: FollowingSchema.optional().meta({ description: 'Only if its path is watched or followed' }),
  })
  .meta({ id: 'PeerContent' });
export type PeerContentView = z.infer<typeof PeerContentSchema>;

export const PeerContentsSchema = z.object({ contents: z.array(PeerContentSchema) }).meta({ id: 'PeerContents' });

const newFolder = text
  .optional()
  .meta({ description: "Download folder, an absolute path; by default the peer's download folder" });
const saveAs = text.optional().meta({
  description:
    'Name for the file or folder on disk; by default the name given as `content`, or else the name in the torrent',
});

/** What to do if a file or folder of the user has the same name. */
export const ResumeSchema = z
  .strictObject({
    overwrite: z.boolean().optional().meta({ description: 'Replace the existing files' }),
    folder: text.optional().meta({ description: 'Start again in another folder, an absolute path' }),
    saveAs: text.optional().meta({ description: 'Start again under another name' }),
  })
  .nullish();

export const AddContentSchema = z.strictObject({
  content: text.meta({
    description: 'A sha1, a magnet link, the path or URL of a torrent file, or a name from the list of contents',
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
  previous: z.boolean().default(false).meta({
    description: 'Bring back the version that the last update replaced; `content` is the name of the download',
  }),
  paused: z.boolean().default(false).meta({ description: 'Add the content without starting the download' }),
  follow: z.boolean().default(false).meta({
    description: 'Keep it at the newest version of its publisher. This also works for a download that the peer has',
  }),
  publisher: z
    .string()
    .regex(/^[0-9a-f]{64}$/)
    .optional()
    .meta({ description: 'The key of the only publisher whose versions count' }),
  preview: z
    .boolean()
    .default(false)
    .meta({ description: 'Get only the list of files. Choose among them, then resume the content to download it' }),
});

export const AddedContentSchema = PeerContentSchema.extend({
  warnings: z
    .array(z.string())
    .optional()
    .meta({ description: 'Things that the user should know; omitted if there are none' }),
}).meta({ id: 'AddedContent' });

export const flag = z
  .enum(['true', 'false'], { error: 'must be true or false' })
  .default('false')
  .transform((value) => value === 'true');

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

// ---- Pieces, peers and files of a content ----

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

// ---- Sharing ----

/** Maximum number of names in a request. */
const MAX_TARGETS = 1_000;
export const SendSchema = z.strictObject({
  to: z.array(z.string().regex(TARGET_PATTERN)).min(1).max(MAX_TARGETS).meta({
    description: 'Names or IP addresses of machines, labels that they were given with `peer --label`, or `all`',
  }),
});

const privatelyTo = SendSchema.shape.to
  .optional()
  .meta({ description: 'Sends it privately to these machines, labels or addresses, instead of sharing it' });

const torrentChoices = {
  to: privatelyTo,
  trackers: z
    .array(text.regex(/^(?:udp|https?):\/\/\S+$/i, 'must be the URL of a tracker'))
    .max(MAX_TRACKERS)
    .optional()
    .meta({ description: 'URLs of trackers to put into the torrent' }),
  isPrivate: z.boolean().optional().meta({ description: 'Peers find each other only through `trackers`' }),
  watch: z.boolean().optional().meta({ description: 'Publish a new version whenever the path has changed' }),
  exclude: z
    .array(text)
    .max(MAX_EXCLUDED)
    .optional()
    .meta({ description: 'Leaves out what matches these patterns, which have the syntax of `.gitignore`' }),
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
    'unreadable, invalid-name, outside-link, broken-link, link-loop, special-file, temporary, excluded or ignored. Later releases may add more',
});

const LeftOutGroupSchema = z.object({
  reason: leftOutReason,
  why: z.string().meta({ description: 'The reason in words' }),
  count,
  paths: z.array(z.string()).meta({ description: 'The first few, inside the shared folder' }),
});

export const ShareSchema = z
  .object({
    id: z.int().positive(),
    path: z.string(),
    state: z.enum(['receiving', 'waiting', 'hashing', 'done', 'failed']).meta({
      description:
        'An upload starts with `receiving`. `waiting`: other shares are being hashed first. `done`: it is shared',
    }),
    bytesReceived: bytes.nullable().meta({ description: 'Bytes of an upload; null if this is not an upload' }),
    bytesHashed: bytes,
    size: bytes.nullable().meta({ description: 'Total bytes; null until all files have been listed' }),
    sha1: Sha1Schema.nullable().meta({ description: 'Known when the state is `done`' }),
    skipped: count.meta({
      description: 'Files and folders that are not shared because a torrent cannot contain their names',
    }),
    leftOut: z.array(LeftOutGroupSchema).optional().meta({ description: 'Everything that is not shared, by reason' }),
    error: z.object({ code: z.string(), message: z.string() }).nullable(),
  })
  .meta({ id: 'Share' });
export type ShareView = z.infer<typeof ShareSchema>;

export const ShareDetailsSchema = ShareSchema.extend({
  magnet: z.string().nullable().meta({ description: 'Known when the state is `done`' }),
  skippedNames: z.array(z.string()).meta({ description: 'The files and folders that `skipped` counts' }),
  leftOutEntries: z
    .array(z.object({ path: z.string(), reason: leftOutReason }))
    .optional()
    .meta({ description: 'Each path that `leftOut` counts. A folder stands for everything in it' }),
}).meta({ id: 'ShareDetails' });

export const SharesSchema = z.object({ shares: z.array(ShareSchema) }).meta({ id: 'Shares' });
export const ShareParamsSchema = z.object({ id: z.coerce.number().int().positive() });

export const UploadQuerySchema = z.object({
  name: z.string().min(1).max(MAX_NAME_BYTES).meta({ description: 'File name, without a path' }),
  to: z.preprocess((to) => (typeof to === 'string' ? [to] : to), privatelyTo),
});

/** A folder that is being uploaded. The client chooses a new ID for each. */
export const FolderUploadParamsSchema = z.object({ id: z.uuid() });
export const FolderFileQuerySchema = z.object({
  path: text.meta({ description: 'Path of the file inside the folder, with slashes' }),
});
export const ShareUploadedSchema = z.strictObject({
  name: z.string().min(1).max(MAX_NAME_BYTES).meta({ description: 'Name of the folder' }),
  to: privatelyTo,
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
export type FolderView = z.infer<typeof FolderSchema>;

// ---- Sending to other machines ----

export const OfferSchema = z
  .object({
    sha1: Sha1Schema,
    name: z.string(),
    size: bytes,
    from: z.string().meta({ description: 'Name of the offering machine, as it claims' }),
    host: z.string().meta({ description: 'Address of the offering machine' }),
    isPrivate: z.literal(true).optional().meta({ description: 'It is sent privately, with `send`' }),
    code: z.string().optional().meta({ description: 'For a private offer: accept it only if the sender shows this' }),
  })
  .meta({ id: 'Offer' });
export type OfferView = z.infer<typeof OfferSchema>;

export const OffersSchema = z.object({ offers: z.array(OfferSchema) }).meta({ id: 'Offers' });

export const AcceptOfferSchema = z.strictObject({ folder: newFolder }).nullish();

export const MachinesSchema = z
  .object({
    to: z.array(z.string()).meta({ description: 'Whom it is offered to; empty if it is not offered' }),
    machines: z.array(
      z.object({
        id: z.string().meta({ description: 'Distinguishes machines of the same name' }),
        name: z.string(),
        host: z.string().nullable().meta({ description: 'null until it answers' }),
        state: z.enum(['silent', 'asked', 'declined', 'downloading', 'paused', 'done']).meta({
          description: '`silent`: no report for a while, or none yet. `asked`: its user has not decided yet',
        }),
        bytesDone: bytes,
        bytesPerSecond: bytes,
        reason: z.string().nullable().meta({ description: 'Why it does not continue' }),
        code: z
          .string()
          .optional()
          .meta({ description: 'For both users to compare, if it is sent privately without a key' }),
      }),
    ),
  })
  .meta({ id: 'Machines' });
export type MachinesView = z.infer<typeof MachinesSchema>;

// ---- The peer itself ----

export const PeerIdentitySchema = z
  .object({ run: z.string().meta({ description: 'Differs each time that a peer starts' }) })
  .meta({ id: 'PeerIdentity' });

const rate = bytes.nullable().meta({ description: 'Bytes per second for all contents together; null for no limit' });
export const RatesSchema = z.object({ upload: rate, download: rate }).meta({ id: 'Rates' });
export type RatesView = z.infer<typeof RatesSchema>;
/** Lowest limit, bytes per second. With a lower one, connections would time out. */
export const MIN_RATE = 1024;
const newRate = z.number().min(MIN_RATE).nullable().optional();
export const RatesChangeSchema = z.strictObject({ upload: newRate, download: newRate });

export const PeerStatusSchema = z
  .object({
    port: z.int().meta({ description: 'TCP port on which other peers can connect' }),
    tracker: z
      .string()
      .nullable()
      .meta({ description: 'HOST:PORT of the tracker instance in use; null if none answers' }),
    clusterNotice: z.string().nullable().meta({
      description:
        'Says that this peer uses another cluster than its own or, without a tracker, why it ignores one that answers',
    }),
    reach: z.enum(['network', 'unlisted', 'machine']).meta({
      description:
        'Who can find what it shares: the network; no other machine, although they could connect; or only this machine',
    }),
    downloads: z.string().meta({ description: 'Default download folder' }),
    downloadFolders: z.array(z.string()).meta({
      description:
        'Folders for downloads, the default one first. Downloads may go to these and the folders inside them',
    }),
    freeBytes: bytes.nullable().meta({ description: 'Free space in the default download folder; null if not known' }),
    shareFolder: z
      .string()
      .nullable()
      .meta({ description: 'The only folder from which the pages may share; null if they may share any path' }),
    browseFolder: z.string().nullable().meta({
      description:
        'Folder in which the pages look for files to share: the share folder, or else the home folder of the user',
    }),
    uploads: z.string().meta({ description: 'Folder for uploaded files' }),
    rates: RatesSchema,
  })
  .meta({ id: 'PeerStatus' });
export type PeerStatus = z.infer<typeof PeerStatusSchema>;

/** Bytes received from and sent to peers in SAMPLE_MS. */
export const TransferSampleSchema = z.tuple([bytes, bytes]);
export type TransferSample = z.infer<typeof TransferSampleSchema>;

export const TransferSchema = z
  .object({
    at: z.number().meta({ description: 'End of the last sample, Unix time in milliseconds' }),
    samples: z
      .array(TransferSampleSchema)
      .max(MAX_SAMPLES)
      .meta({ description: 'Bytes received and sent per second, oldest first' }),
    downloaded: bytes.meta({ description: 'Bytes received since the peer started' }),
    uploaded: bytes.meta({ description: 'Bytes sent since the peer started' }),
  })
  .meta({ id: 'Transfer' });
export type TransferView = z.infer<typeof TransferSchema>;

// ---- Events ----
//
// | stream                          | event      | data            | when                                                 |
// |---------------------------------|------------|-----------------|------------------------------------------------------|
// | `/api/v1/events`                | `snapshot` | PeerSnapshot    | first, and again after a client fell behind          |
// |                                 | `changes`  | PeerChanges     | at most every LOOK_MS                                |
// | `/api/v1/contents/SHA1/events`  | `snapshot` | ContentSnapshot | first, and again when the pieces become known        |
// |                                 | `changes`  | ContentChanges  | at most every LOOK_MS                                |
// |                                 | `removed`  | {}              | last, when the content was removed from this peer    |

export const PeerSnapshotSchema = z.object({
  peer: PeerStatusSchema,
  contents: z.array(PeerContentSchema),
  shares: z.array(ShareSchema),
  offers: z.array(OfferSchema).meta({ description: 'Offers that the user has not decided about' }),
  transfer: TransferSchema,
});
export type PeerSnapshot = z.infer<typeof PeerSnapshotSchema>;

/** Fields without changes are omitted. */
export const PeerChangesSchema = z.object({
  peer: PeerStatusSchema.optional(),
  contents: z.array(PeerContentSchema).optional(),
  removedContents: z.array(Sha1Schema).optional(),
  shares: z.array(ShareSchema).optional(),
  removedShares: z.array(z.int().positive()).optional(),
  offers: z.array(OfferSchema).optional().meta({ description: 'All offers, if any has changed' }),
  transfer: TransferSchema.optional().meta({ description: 'Contains only the new samples' }),
});
export type PeerChanges = z.infer<typeof PeerChangesSchema>;

export const ContentSnapshotSchema = z.object({
  pieces: PieceMapSchema.nullable().meta({ description: 'null until the metadata is known' }),
  peers: z.array(ConnectedPeerSchema),
});
export type ContentSnapshot = z.infer<typeof ContentSnapshotSchema>;

export const ContentChangesSchema = z.object({
  runs: z.array(PieceRunSchema).optional(),
  peers: z.array(ConnectedPeerSchema).optional(),
});
export type ContentChanges = z.infer<typeof ContentChangesSchema>;
