// The part of schemas.ts that describes the cluster and the settings of an instance.

import { z } from 'zod';
import { LaunchSchema } from './launch-schemas.ts';
import { count, hostPort } from './number-schemas.ts';

// ---- Cluster ----

export const HealthSchema = z
  .object({ status: z.literal('ok') })
  .meta({ id: 'Health', description: 'Requests that reach this instance get replies' });

export const IdentitySchema = z
  .object({
    cluster: z.string().meta({ description: 'Name of the cluster' }),
    clusterId: z.string().nullable().meta({
      description: 'Differs between clusters of the same name; null until this instance belongs to a cluster',
    }),
    group: z
      .string()
      .nullable()
      .meta({ description: 'Multicast group in which peers look for the tracker, ADDRESS:PORT' }),
  })
  .meta({ id: 'Identity' });
export type Identity = z.infer<typeof IdentitySchema>;

/** Each includes those before it. */
export const RIGHTS = ['stranger', 'viewer', 'named-viewer', 'administrator'] as const;
export type Rights = (typeof RIGHTS)[number];

export const CallerSchema = z
  .object({
    rights: z.enum(RIGHTS).meta({
      description:
        'A viewer may read, a named viewer also the addresses of peers. An administrator may read and change everything',
    }),
    address: z.string().optional().meta({
      description: 'The address of this client, as the instance sees it. Missing if a proxy hides it',
    }),
    runFile: z.string().nullable().meta({
      description: "Where the commands of the instance's own user find a token; null for clients on other machines",
    }),
    proof: z.string().nullable().meta({
      description: 'Shows that the running instance wrote that file: the HMAC-SHA256 of `challenge` with its token',
    }),
  })
  .meta({ id: 'Caller' });
export type CallerReply = z.infer<typeof CallerSchema>;

const AccessConflictSchema = z.object({
  rule: z.string().meta({
    description:
      'reading: --viewer or the viewer token differs. admin: the admin token differs. release: these instances support only feature level 5, and share no rules',
  }),
  groups: z.array(z.array(z.string())).meta({ description: 'IDs of instances. Those in one group have the same rule' }),
});
export type AccessConflict = z.infer<typeof AccessConflictSchema>;

export const RoleSchema = z.enum(['master', 'slave', 'candidate', 'learner']);

const CommitRuleSchema = z.enum(['majority', 'all']);

export const MemberSchema = z
  .object({
    id: z.string(),
    name: z.string(),
    address: z.string(),
    clientPort: hostPort,
    memberPort: hostPort.meta({
      description: 'TCP port for the other instances; 0 if it is unknown, or a broker connects them',
    }),
    launch: LaunchSchema.nullable().meta({ description: 'How it was last started. Null if that is unknown' }),
    role: RoleSchema.meta({
      description:
        'The master answers clients, slaves can replace it, a candidate is running for master, a learner is still copying the data or waits to replace a voter',
    }),
    voter: z
      .boolean()
      .meta({ description: 'Whether it votes in elections and counts towards the majority that stores each change' }),
    alive: z.boolean(),
    lastKeepaliveMs: z.number().nonnegative().meta({ description: 'Milliseconds since its last keepalive' }),
    appliedIndex: count,
    lag: count.meta({ description: 'Log entries that it is behind the master' }),
    isBehind: z.boolean().optional().meta({
      description: 'True while it is alive, and has lacked a committed entry for five seconds',
    }),
    stateHash: z.string().meta({ description: 'Hash of its data at appliedIndex; empty if unknown' }),
    // Newer instances may send other kinds of problems.
    problems: z.array(z.string()).meta({
      description:
        'Problems of an instance that is alive: disk-hangs, not-serving, older-data, old-program, etcd-full, etcd-filling, memory-low, memory-full, disk-slow, main-thread-hangs, no-room-to-copy, cannot-copy, replaced',
    }),
    supportedLevel: count
      .nullable()
      .meta({ description: 'The highest feature level that its program supports; null while unknown' }),
    commit: CommitRuleSchema.optional().meta({
      description: 'Its `--commit`, which applies while it is the master. Missing if it is dead, or etcd keeps the log',
    }),
    isLeftOut: z.boolean().optional().meta({
      description: 'With the commit rule `all`: true while changes do not wait for this voter, until it has caught up',
    }),
    unsteady: z
      .object({
        cause: z.string().meta({ description: 'Why it last failed: slow, silent or died' }),
        holdMs: count.meta({
          description: 'How long it must be steady before changes wait for it again, in milliseconds',
        }),
      })
      .optional()
      .meta({
        description: 'With the commit rule `all`: present while this voter keeps failing, also between two failures',
      }),
    connection: z.string().nullable().meta({
      description:
        'How the instance that answered is connected to it: multicast, unicast, broker or etcd; null if it is not, or is the same instance',
    }),
    roundTripMs: z.number().nonnegative().nullable().meta({
      description:
        'Round-trip time between the instance that answered and this one, in milliseconds; null while unknown',
    }),
  })
  .meta({ id: 'Member' });
export type Member = z.infer<typeof MemberSchema>;

export const HttpsSchema = z
  .object({
    validFrom: z.number().meta({ description: 'When the certificate becomes valid, Unix time in milliseconds' }),
    expiresAt: z.number().meta({
      description: 'When the certificate, one of its intermediates or its root expires, Unix time in milliseconds',
    }),
    expiringIssuer: z
      .object({ name: z.string(), isRoot: z.boolean(), expiresAt: z.number() })
      .optional()
      .meta({ description: 'The intermediate or root that causes the problem expired or expiring, if one does' }),
    problems: z.array(z.string()).meta({
      description: 'Problems of the certificate: expired, expiring, not-yet-valid, missing-intermediate, reload-failed',
    }),
    handshakes: count.meta({ description: 'TLS handshakes in the last ten minutes, including failed ones' }),
    failedHandshakes: count,
  })
  .meta({ id: 'Https' });
export type Https = z.infer<typeof HttpsSchema>;

export const ClusterSchema = z
  .object({
    cluster: z.string(),
    term: count.meta({ description: 'Election term; every election raises it' }),
    master: z.string().nullable().meta({ description: 'ID of the master; null if there is none' }),
    masterSince: z.number().nullable().meta({
      description:
        'When the term of this master began, Unix time in milliseconds; null if there is none, or it supports only feature level 5',
    }),
    self: z.string().meta({ description: 'ID of the instance that answered' }),
    commitIndex: count.meta({ description: 'Index of the last log entry known to be stored by a majority' }),
    earlierCluster: z.string().nullable().meta({
      description:
        'Address of an older cluster with the same name, which answers multicast requests instead of this one; null if there is none',
    }),
    otherCluster: z
      .object({
        address: z.string(),
        memberPort: hostPort,
        isNamed: z.boolean().meta({ description: 'Whether this instance was told to join it' }),
        clusterId: z.string().optional().meta({ description: 'The ID of that cluster, if `relation` is set' }),
        relation: z.enum(['successor', 'predecessor']).optional().meta({
          description: 'Set if `restore` has made that cluster from this one, or this one from that one',
        }),
      })
      .nullable()
      .meta({
        description: 'An instance of another cluster with the same name, older or newer; null if there is none',
      }),
    joinCommand: z.string().meta({ description: 'Command that starts another instance and joins it to the cluster' }),
    announceUrls: z.array(z.string()).meta({
      description:
        'URLs of all instances, for a torrent that survives the loss of any of them. In a private tracker, PASSKEY stands for a passkey',
    }),
    catalogue: z
      .object({
        published: count,
        unseeded: count.meta({ description: 'Published torrents without a seeder' }),
        unseededExamples: z.array(z.object({ sha1: z.string(), name: z.string() })),
      })
      .optional()
      .meta({ description: 'Missing if the instance supports only feature level 5' }),
    featureLevel: count.meta({
      description: 'Formats that the instances may use: the highest level that all of them support',
    }),
    quorum: count.meta({
      description: 'Number of voters that must be alive so that there can be a master',
    }),
    commit: CommitRuleSchema.meta({
      description:
        'Whether changes wait for a majority or for all living voters: the rule of the master, or of this instance if there is none',
    }),
    tooOld: z.array(z.string()).meta({
      description: 'Addresses of instances that cannot join, because their programs do not support the feature level',
    }),
    awaited: count.meta({
      description:
        'Number of instances that must still start before they form a cluster with this one; 0 if there is a cluster',
    }),
    accessConflicts: z.array(AccessConflictSchema).optional().meta({
      description:
        "Where the instances' rules of access differ. Missing if this instance supports only feature level 5",
    }),
    https: HttpsSchema.optional().meta({
      description: 'HTTPS at the instance that answered; missing if it has no certificate',
    }),
    members: z.array(MemberSchema),
  })
  .meta({ id: 'Cluster' });
export type Cluster = z.infer<typeof ClusterSchema>;

export const MemberParamsSchema = z.object({ id: z.uuid({ error: 'must be the ID of an instance' }) });

// ---- Settings ----

/** The settings of an instance, and the command that adds another instance to its cluster. */
export const SettingsSchema = z
  .object({
    cluster: z.string(),
    name: z.string(),
    version: z.string().meta({ description: 'Version of Swarmkeeper' }),
    node: z.string().meta({ description: 'Version of Node.js' }),
    pid: z.int(),
    startedAt: z.number().meta({ description: 'Unix time, milliseconds' }),
    hosts: z.array(z.string()).meta({ description: 'Addresses on which clients are served, by UDP and HTTP' }),
    clientPort: hostPort,
    memberPort: hostPort.meta({
      description: 'TCP port for the other instances; 0 if they communicate through a broker',
    }),
    group: z
      .string()
      .nullable()
      .meta({ description: 'Multicast group in which peers look for the tracker, ADDRESS:PORT' }),
    memberGroup: z
      .string()
      .nullable()
      .meta({ description: 'Multicast group in which instances find each other, ADDRESS:PORT' }),
    engine: z.enum(['raft', 'etcd']),
    transport: z.enum(['lan', 'jms']),
    key: z
      .boolean()
      .meta({ description: 'Whether the cluster has a key. Without one, all instances are on this machine' }),
    expect: z.int().positive().meta({ description: 'Number of instances that form a new cluster together' }),
    intervalSeconds: z.number().positive().meta({ description: 'How often peers are asked to announce' }),
    replaceAfterSeconds: z.number().positive().meta({
      description: 'Time after which a learner replaces a dead voter',
    }),
    electionTimeoutMs: z.int().positive().meta({
      description: 'How long this instance waits for a silent master before it helps to elect another one',
    }),
    limits: z.object({
      voters: z.int().positive(),
      learners: z.int().positive(),
    }),
    joinCommand: z.string().meta({ description: 'Command that starts another instance and joins it to the cluster' }),
    mayWrite: z.boolean().meta({ description: 'Whether this client may make changes, because it sent an admin token' }),
    tokenSet: z.boolean().meta({ description: 'Whether the instance accepts a token of --admin-token-file' }),
    peerPages: z.string().nullable().meta({
      description:
        'URL of the pages of a peer on this machine; null if there is none, and always for clients on other machines',
    }),
  })
  .meta({ id: 'Settings' });
export type Settings = z.infer<typeof SettingsSchema>;
