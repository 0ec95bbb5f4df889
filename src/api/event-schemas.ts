// The server-sent events of `GET /api/v1/events`. Their data is JSON that matches these schemas. As in schemas.ts, import nothing
// but zod and declarations, so that the pages can bundle this file.
//
// | event      | data            | when                                                                                  |
// |------------|-----------------|---------------------------------------------------------------------------------------|
// | `snapshot` | Snapshot        | once, at the start of a connection                                                    |
// | `cluster`  | Cluster         | after a change, at most every MIN_CLUSTER_MS; otherwise every MAX_CLUSTER_MS          |
// | `sample`   | Sample          | every SAMPLE_MS; a client that receives none for several seconds has lost the instance |
// | `timeline` | TimelineEvent   | when something happened to the cluster                                                |
//
// After an interruption a page reconnects, to this instance or another member, and starts from the new snapshot.

import { z } from 'zod';
import { MAX_SAMPLES, MAX_TIMELINE } from './event-limits.ts';
import { ClusterSchema } from './schemas.ts';

const perSecond = (what: string) =>
  z
    .number()
    .nonnegative()
    .meta({ description: `${what}, per second` });
const milliseconds = (what: string) =>
  z
    .number()
    .nonnegative()
    .nullable()
    .meta({ description: `${what}, milliseconds; null if there was nothing to measure` });
const gauge = (what: string) => z.int().nonnegative().meta({ description: what });

/** The activity of one instance in one second, from its own counters. Only the master answers clients; slaves only forward. */
export const SampleSchema = z
  .object({
    at: z.number().meta({ description: "End of the sample, Unix time in milliseconds by the instance's clock" }),
    announces: perSecond('Announces answered by UDP and HTTP'),
    replies: perSecond('All replies: connects, announces, scrapes and errors'),
    arrivals: perSecond('Announces that changed data and went through the log'),
    http: perSecond('Announces and scrapes answered by HTTP'),
    forwarded: perSecond('Client requests forwarded to the master'),
    dropped: perSecond('Requests dropped because a queue or table was full'),
    droppedByKernel: perSecond('UDP requests that the kernel dropped before the instance could read them'),
    httpsRefused: perSecond('HTTPS connections closed unserved, because too many waited for a handshake'),
    p50Ms: milliseconds('Time from a request to its reply, median'),
    p99Ms: milliseconds('The same, 99th percentile'),
    commitP50Ms: milliseconds('Time until a change is durable on a majority and applied, median'),
    commitP99Ms: milliseconds('The same, 99th percentile'),
    peers: gauge('All peers, including seeders'),
    seeders: gauge('Seeders: peers with the complete content'),
    leechers: gauge('Leechers: peers that are still downloading'),
    contents: gauge('Contents that have peers'),
    cpu: z.number().nonnegative().meta({ description: 'CPU usage of the process; 1 is one full core' }),
    threads: z
      .record(z.string(), z.number().nonnegative())
      .meta({ description: 'The same for each thread, by its name. Empty on other systems than Linux' }),
    rssBytes: gauge('Resident memory of the process'),
  })
  .meta({ id: 'Sample' });
export type Sample = z.infer<typeof SampleSchema>;

/**
 * What each instance records about the cluster. `src/cluster/cluster-event.ts` describes each kind, with its causes and durations.
 */
export const TimelineKindSchema = z.enum([
  'started',
  'suspected',
  'died',
  'left',
  'returned',
  'election',
  'vote',
  'voted',
  'handed-over',
  'handover-failed',
  'master',
  'committed',
  'serving',
  'joined',
  'promoted',
  'demoted',
  'removed',
  'problem',
  'recovered',
  'snapshot-sent',
  'snapshot-received',
  'no-quorum',
  'quorum',
  'diverged',
  'left-out',
  'caught-up',
]);
export type TimelineKind = z.infer<typeof TimelineKindSchema>;

export const TimelineEventSchema = z
  .object({
    id: z.int().positive().meta({ description: 'Increases by 1; starts again at 1 when the instance restarts' }),
    at: z.number().meta({ description: "Unix time in milliseconds by the instance's clock" }),
    kind: TimelineKindSchema,
    member: z
      .object({ id: z.string(), name: z.string() })
      .nullable()
      .meta({ description: 'The instance concerned; null if it concerns the whole cluster' }),
    term: z.int().nonnegative(),
    cause: z.string().optional().meta({ description: 'Why it happened, such as closed, silent or handover' }),
    ms: z.number().nonnegative().optional().meta({
      description: 'How long it took, in milliseconds. For the steps of an election: since the last master was lost',
    }),
    stalledMs: z.number().nonnegative().optional().meta({
      description:
        'For a new master: how long this instance itself was stalled just before the election, in milliseconds',
    }),
    text: z.string().meta({ description: 'Description for people, without a full stop' }),
  })
  .meta({ id: 'TimelineEvent' });
export type TimelineEvent = z.infer<typeof TimelineEventSchema>;

export const SnapshotSchema = z
  .object({
    at: z.number().meta({ description: "Unix time in milliseconds by the instance's clock" }),
    cluster: ClusterSchema,
    samples: z.array(SampleSchema).max(MAX_SAMPLES).meta({ description: 'Oldest first' }),
    timeline: z.array(TimelineEventSchema).max(MAX_TIMELINE).meta({ description: 'Newest first' }),
  })
  .meta({ id: 'Snapshot' });
export type Snapshot = z.infer<typeof SnapshotSchema>;

/** The schema of each event's data, by event name. */
export const EVENT_SCHEMAS = {
  snapshot: SnapshotSchema,
  cluster: ClusterSchema,
  sample: SampleSchema,
  timeline: TimelineEventSchema,
} as const;
export type EventName = keyof typeof EVENT_SCHEMAS;
