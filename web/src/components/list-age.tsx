import { formatDuration } from '../formatting/durations.ts';

/** The pages load their lists about this often, so a younger one counts as current. */
const CURRENT_MS = 2_000;

interface Aged {
  readonly ageMs?: number | undefined;
  readonly isPartial?: boolean | undefined;
}

/** Says how old a reply to a query with `stale` is, unless it is current. */
export function ListAge({ of: { ageMs = 0, isPartial } = {} }: { of: Aged | undefined }) {
  const isOld = ageMs >= CURRENT_MS;
  if (!isOld && !isPartial) return null;
  return (
    <span
      class="faint"
      title="A large tracker updates its lists only every few minutes. Clients always get current peers."
    >
      {isOld && `As of ${formatDuration(ageMs)} ago. `}
      {isPartial && 'Still loading: this is only a part of the list.'}
    </span>
  );
}
