// The table of `share --watch`: the followers, and the machines that were asked to follow and do not.

import { shownName } from '../../../runtime/text/visible-text.ts';
import type { FollowerStatus } from '../../../sharing/base/peer-control.ts';
import { type Column, shortTableLines, tableRoom } from '../../terminal/table.ts';
import { cutTo, textWidth } from '../../terminal/text-width.ts';

type Row = Pick<FollowerStatus, 'name' | 'host' | 'version'> & { readonly text: string };

const UP_TO_DATE = 'up to date';

/** Formats the followers of a content as a table that ends with a count. Those that are up to date come last. @param rows maximum */
export function followerLines(
  name: string,
  followers: readonly FollowerStatus[],
  newest: number | null,
  rows: number,
  absent: readonly Omit<Row, 'version'>[] = [],
): string[] {
  const columns: Column<Row>[] = [
    { title: 'MACHINE', align: 'left', cell: (each) => each.name },
    { title: 'ADDRESS', align: 'left', cell: ({ host }) => host ?? '-' },
    { title: 'VERSION', align: 'right', cell: ({ version }) => String(version ?? '-') },
    { title: 'STATE', align: 'left', cell: ({ text }) => text },
  ];
  const all: Row[] = [
    ...absent.map((each) => ({ ...each, name: shownName(each.name), version: null })),
    ...followers.map((each) => ({ ...each, text: stateText(each, newest) })),
  ];
  const rank = ({ version, text }: Row) => (version ?? 0) + Number(text === UP_TO_DATE);
  all.sort((a, b) => rank(a) - rank(b) || a.name.localeCompare(b.name));
  const missing = absent.length === 0 ? '' : `; ${absent.length} missing`;
  const countLine = (shown: string): string => `${followerCount(shown, followers, newest)}${missing}`;
  const nameRoom = tableRoom() - textWidth(countLine(''));
  return [...shortTableLines(columns, all, rows - 1), countLine(cutTo(name, nameRoom))];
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

function stateText({ state, version, problem, reason }: FollowerStatus, newest: number | null): string {
  if (state !== 'current' && state !== 'failed') return state;
  if (problem === 'EDITED') return version === newest ? 'edited' : 'behind, edited';
  if (problem === 'REPLACED') return 'behind by choice';
  if (state === 'current') return version === newest ? UP_TO_DATE : 'behind';
  if (reason !== undefined) return `waits: ${reason}`;
  return `has a problem${problem === null ? '' : `: ${problem.toLowerCase().replaceAll('_', ' ')}`}`;
}
