import type { TimelineKind } from '../../../../src/api/event-schemas.ts';
import type { Tone } from '../../components/badge.tsx';
import { EmptyState } from '../../components/empty-state.tsx';
import type { IconName } from '../../components/icon.tsx';
import { TimeLine } from '../../components/time-line.tsx';
import { localTime, timeline } from '../../live/cluster-live.ts';

const LOOKS: Record<TimelineKind, { icon: IconName; tone: Tone }> = {
  started: { icon: 'play', tone: 'neutral' },
  suspected: { icon: 'warning', tone: 'warning' },
  died: { icon: 'cross', tone: 'danger' },
  left: { icon: 'leave', tone: 'neutral' },
  returned: { icon: 'check', tone: 'ok' },
  election: { icon: 'vote', tone: 'warning' },
  vote: { icon: 'vote', tone: 'neutral' },
  voted: { icon: 'vote', tone: 'neutral' },
  'handed-over': { icon: 'swap', tone: 'neutral' },
  'handover-failed': { icon: 'swap', tone: 'warning' },
  master: { icon: 'crown', tone: 'info' },
  committed: { icon: 'check', tone: 'neutral' },
  serving: { icon: 'check', tone: 'ok' },
  joined: { icon: 'join', tone: 'neutral' },
  promoted: { icon: 'up', tone: 'ok' },
  demoted: { icon: 'down', tone: 'neutral' },
  removed: { icon: 'trash', tone: 'neutral' },
  problem: { icon: 'warning', tone: 'warning' },
  recovered: { icon: 'check', tone: 'ok' },
  'snapshot-sent': { icon: 'copy', tone: 'neutral' },
  'snapshot-received': { icon: 'copy', tone: 'neutral' },
  'no-quorum': { icon: 'error', tone: 'danger' },
  quorum: { icon: 'check', tone: 'ok' },
  'left-out': { icon: 'clock', tone: 'warning' },
  'caught-up': { icon: 'check', tone: 'ok' },
  diverged: { icon: 'error', tone: 'danger' },
};

/** For kinds that a newer instance sends. */
const UNKNOWN_LOOK = { icon: 'info', tone: 'neutral' } as const;

export function ClusterTimeLine() {
  const events = timeline.value;
  if (events.length === 0) {
    return (
      <EmptyState icon="clock" title="No events yet">
        Elections, new instances and failures will appear here.
      </EmptyState>
    );
  }
  return (
    <TimeLine
      label="Cluster events"
      entries={events.map(({ id, at, kind, member, text }) => ({
        key: id,
        at: localTime(at),
        ...(LOOKS[kind] ?? UNKNOWN_LOOK),
        text: <bdi dir="auto">{sentence(text, member?.name)}</bdi>,
      }))}
    />
  );
}

/** Capitalises the first letter, unless the text starts with the member's name. */
function sentence(text: string, name: string | undefined): string {
  return name !== undefined && text.startsWith(name) ? text : text.charAt(0).toUpperCase() + text.slice(1);
}
