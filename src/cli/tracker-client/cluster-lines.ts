import type { Member } from '../../api/schemas.ts';
import { warningsOf } from '../../api/warnings/cluster-warnings.ts';
import { nameOf, plainText, shortHash } from '../../api/warnings/phrase.ts';
import type { ClusterWarning, KnownCluster } from '../../api/warnings/warning-types.ts';
import { authority } from '../../net/address.ts';
import { compareNames } from '../../runtime/text/name-order.ts';
import { type Column, tableLines, tableRoom } from '../terminal/table.ts';
import { textWidth, wrapped } from '../terminal/text-width.ts';

/** Characters of a member's id in tables. */
export const SHORT_ID = 8;

/** Returns the lines that show a cluster: a summary, and a table of the members. */
export function clusterLines<Row extends Member>(
  cluster: KnownCluster<Row>,
  extraColumns: readonly Column<Row>[] = [],
): string[] {
  const master = cluster.members.find(({ id }) => id === cluster.master);
  const parts = [
    `cluster ${cluster.cluster}  master ${master === undefined ? 'none' : nameOf(master)}`,
    `election term ${cluster.term}  changes ${cluster.commitIndex}  feature level ${cluster.featureLevel}`,
  ];
  const [summary, room] = [parts.join('  '), tableRoom()];
  return [
    ...(textWidth(summary) <= room ? [summary] : parts.flatMap((part) => wrapped(part, room))),
    '',
    ...tableLines<Row>(
      [...MEMBER_COLUMNS, ...PROGRESS_COLUMNS, { ...LINK, isSpare: extraColumns.length > 0 }, ...extraColumns],
      cluster.members.toSorted(byName),
    ),
    ...commitRule(cluster),
  ];
}

/** Returns a table of the members with their ids. */
export function memberLines({ members }: KnownCluster): string[] {
  return tableLines([...MEMBER_COLUMNS, ID], members.toSorted(byName));
}

/** Returns what the operator should fix, each as a sentence. @param tracker see `warningsOf` */
export function clusterWarnings(cluster: KnownCluster, tracker?: string): string[] {
  return warningsOf(cluster, tracker).map(warningText);
}

export function warningText({ cause, dead, advice }: ClusterWarning): string {
  const since = dead === undefined ? '' : ` (${lastHeard(dead)})`;
  return `${plainText(cause)}${since}: ${plainText(advice)}`;
}

function commitRule({ commit, members }: KnownCluster): string[] {
  const leftOut = members.filter(({ isLeftOut }) => isLeftOut).map(nameOf);
  return ['', `commit rule: ${commit}${leftOut.length === 0 ? '' : ` (left out: ${leftOut.join(', ')})`}`];
}

const MEMBER_COLUMNS: readonly Column<Member>[] = [
  { title: 'NAME', align: 'left', cell: nameOf },
  { title: 'ROLE', align: 'left', cell: ({ role }) => role },
  { title: 'VOTES', align: 'left', cell: ({ voter }) => (voter ? 'yes' : 'no') },
  { title: 'ALIVE', align: 'left', cell: ({ alive }) => (alive ? 'yes' : 'DEAD') },
  {
    title: 'ADDRESS',
    align: 'left',
    cell: ({ address, clientPort }) => (address === '' ? '-' : authority(address, clientPort)),
  },
];

const PROGRESS_COLUMNS: readonly Column<Member>[] = [
  { title: 'HEARD', align: 'right', cell: heard, isSpare: true },
  { title: 'APPLIED', align: 'right', cell: ({ appliedIndex }) => String(appliedIndex), isSpare: true },
  { title: 'LAG', align: 'right', cell: ({ lag }) => String(lag) },
  { title: 'CHECKSUM', align: 'left', cell: shortHash, isSpare: true },
];

const ID: Column<Member> = { title: 'ID', align: 'left', cell: ({ id }) => id.slice(0, SHORT_ID) };
const LINK: Column<Member> = { title: 'LINK', align: 'left', cell: linkOf };

function byName(a: Member, b: Member): number {
  return compareNames(nameOf(a), nameOf(b));
}

/** Returns how the instance that was asked is connected to the member, and the time of a round trip. */
function linkOf({ connection, roundTripMs }: Member): string {
  if (connection === null) return '-';
  if (roundTripMs === null) return connection;
  return `${connection} ${roundTripMs < 10 ? roundTripMs.toFixed(1) : Math.round(roundTripMs)} ms`;
}

const NEVER = 'never heard';

function lastHeard(member: Member): string {
  return heard(member) === NEVER ? NEVER : `last heard ${heard(member)}`;
}

/** Returns how long ago the last keepalive arrived. */
function heard({ lastKeepaliveMs }: Member): string {
  const seconds = lastKeepaliveMs / 1_000;
  if (lastKeepaliveMs === Number.MAX_SAFE_INTEGER) return NEVER;
  if (seconds < 10) return `${Math.round(lastKeepaliveMs)} ms ago`;
  return seconds < 600 ? `${Math.round(seconds)} s ago` : `${Math.round(seconds / 60)} min ago`;
}
