// Words about a member that the picture and the table share. The API has numbers even where the instance knows nothing.

import type { Member } from '../../../../src/api/schemas.ts';
import { formatAgo, formatDuration } from '../../formatting/durations.ts';

export function memberName({ id, name }: Pick<Member, 'id' | 'name'>): string {
  return name || id.slice(0, 8);
}

/** Says when its last keepalive arrived: `19 ms ago`, `2 min ago`. */
export function keepaliveAge({ lastKeepaliveMs: ms }: Member): string {
  if (ms === Number.MAX_SAFE_INTEGER) return 'never heard';
  if (ms >= 60_000) return formatAgo(ms);
  return ms < 1_000 ? `${Math.round(ms)} ms ago` : `${formatDuration(ms)} ago`;
}

/** Whether `appliedIndex` and `lag` mean anything. An instance forgets the last report of a dead member after a while. */
export function hasKnownIndex({ alive, appliedIndex }: Member): boolean {
  return alive || appliedIndex > 0;
}
