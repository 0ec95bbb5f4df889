import { z } from 'zod';
import { TimelineEventSchema } from '../../api/event-schemas.ts';
import { CommandError } from '../command-error.ts';
import { formatTracker, type TrackerAddress } from '../options/option-values.ts';
import { askEvents } from '../tracker-client/api-client.ts';

/** A newer instance may send kinds that this program does not know. It shows their text. */
const KnownEventSchema = TimelineEventSchema.extend({ kind: z.string() });
export type KnownEvent = z.infer<typeof KnownEventSchema>;

const SnapshotSchema = z.object({ timeline: z.array(KnownEventSchema) });

/** Yields the events that the instance remembers, oldest first, then each new one. @throws {CommandError} as `askApi` */
export async function* clusterEvents(address: TrackerAddress): AsyncGenerator<readonly KnownEvent[]> {
  for await (const { event, data } of askEvents(address)) {
    if (event === 'snapshot') yield SnapshotSchema.parse(data).timeline.toReversed();
    else if (event === 'timeline') yield [KnownEventSchema.parse(data)];
  }
}

/** Returns the events that the instance remembers, oldest first. @throws {CommandError} as `askApi` */
export async function pastEvents(address: TrackerAddress): Promise<readonly KnownEvent[]> {
  for await (const events of clusterEvents(address)) return events;
  throw streamEnded(address);
}

export function streamEnded(tracker: TrackerAddress): CommandError {
  return new CommandError(
    'STREAM_ENDED',
    `the instance at ${formatTracker(tracker)} has stopped; run this command again, or name another instance with --tracker`,
  );
}
