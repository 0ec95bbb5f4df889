import type { FollowerStatus } from '../../../peer/control/peer-control.ts';
import { type Column, shortTableLines } from '../../terminal/table.ts';

const UP_TO_DATE = 'up to date';

/** Formats the followers of a content as a table that ends with a count. Those that are up to date come last. @param rows maximum */
export function followerLines(
  name: string,
  followers: readonly FollowerStatus[],
  newest: number | null,
  rows: number,
): string[] {
  const columns: Column<FollowerStatus>[] = [
    { title: 'MACHINE', align: 'left', cell: (each) => each.name },
    { title: 'ADDRESS', align: 'left', cell: ({ host }) => host ?? '-' },
    { title: 'VERSION', align: 'right', cell: ({ version }) => String(version ?? '-') },
    { title: 'STATE', align: 'left', cell: (each) => stateText(each, newest) },
  ];
  const rank = (each: FollowerStatus) => (each.version ?? 0) + Number(stateText(each, newest) === UP_TO_DATE);
  const sorted = followers.toSorted((a, b) => rank(a) - rank(b) || a.name.localeCompare(b.name));
  return [...shortTableLines(columns, sorted, rows - 1), followerCount(name, followers, newest)];
}

export function followerCount(name: string, followers: readonly FollowerStatus[], newest: number | null): string {
  if (followers.length === 0) return `no machine follows ${name} yet`;
  const count = followers.filter(({ version }) => version === newest).length;
  const all = `${followers.length} ${followers.length === 1 ? 'follower' : 'followers'}`;
  const away = followers.filter(({ state }) => state === 'away').length;
  const edited = followers.filter(({ problem }) => problem === 'EDITED').length;
  const notes = `${away > 0 ? `; ${away} away` : ''}${edited > 0 ? `; ${edited} edited` : ''}`;
  return `${count} of ${all} ${count === 1 ? 'has' : 'have'} version ${newest} of ${name}${notes}`;
}

function stateText({ state, version, problem }: FollowerStatus, newest: number | null): string {
  if (state !== 'current' && state !== 'failed') return state;
  // A follower of release 0.3.0 reports an edit as a failure.
  if (problem === 'EDITED') return version === newest ? 'edited' : 'behind, edited';
  if (problem === 'REPLACED') return 'behind by choice';
  if (state === 'current') return version === newest ? UP_TO_DATE : 'behind';
  return `has a problem${problem === null ? '' : `: ${problem.toLowerCase().replaceAll('_', ' ')}`}`;
}
