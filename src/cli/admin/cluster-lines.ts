import type { Cluster, Member } from '../../api/schemas.ts';
import { waitingText } from '../../cluster/waiting-text.ts';
import { authority } from '../../net/address.ts';
import { compareNames } from '../../runtime/name-order.ts';
import { type Column, tableLines, tableRoom } from '../terminal/table.ts';
import { textWidth, wrapped } from '../terminal/text-width.ts';

/** Hexadecimal digits of a state hash in tables: enough to see that two differ. */
const SHORT_HASH = 8;

/** A cluster whose members may carry additional fields. */
export type KnownCluster<Row extends Member = Member> = Omit<Cluster, 'members'> & { readonly members: readonly Row[] };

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
      [...MEMBER_COLUMNS, { ...LINK, isSpare: extraColumns.length > 0 }, ...extraColumns],
      cluster.members.toSorted(byName),
    ),
  ];
}

/** Returns what the operator should fix, each as a sentence. */
export function clusterWarnings({
  master,
  members,
  earlierCluster,
  featureLevel,
  quorum: needed,
  tooOld,
  awaited,
}: Omit<KnownCluster, 'cluster' | 'self'>): string[] {
  const voters = members.filter(({ voter }) => voter);
  const quorum = needed ?? Math.floor(voters.length / 2) + 1;
  const warnings: string[] = [];
  if (awaited > 0) {
    warnings.push(
      `${waitingText(awaited)}: start them with the same --cluster, --expect and key; clients get no replies yet`,
    );
  } else if (voters.length === 0) warnings.push('this instance has not joined a cluster yet');
  else if (master === null) {
    const living = voters.filter(({ alive }) => alive).length;
    warnings.push(
      living >= quorum
        ? 'there is no master at the moment: the instances are electing one'
        : `there is no master, and only ${living} of the ${voters.length} voting instances are alive: start the dead ones again, since electing a master takes a majority`,
    );
  }
  warnings.push(...deadWarnings(members, quorum));
  for (const [problem, text] of Object.entries(SHARED_PROBLEMS)) {
    if (members.some(({ problems }) => problems.includes(problem))) warnings.push(text);
  }
  for (const member of members) {
    for (const problem of member.problems.filter((each) => !(each in SHARED_PROBLEMS))) {
      warnings.push(`${nameOf(member)} ${PROBLEMS[problem] ?? `has a problem: ${problem}`}`);
    }
  }
  for (const [index, group] of Map.groupBy(members, ({ appliedIndex }) => appliedIndex)) {
    const known = group.filter(({ stateHash }) => stateHash !== '');
    if (new Set(known.map(({ stateHash }) => stateHash)).size <= 1) continue;
    const shown = known.map((member) => `${nameOf(member)} ${shortHash(member)}`).join(', ');
    warnings.push(
      `the instances have different data after change ${index}: ${shown}; stop the one that differs, move its data folder away and start it again`,
    );
  }
  const newest = Math.max(featureLevel, ...members.map(({ supportedLevel }) => supportedLevel ?? featureLevel));
  const older = members.filter(
    ({ alive, supportedLevel }) => alive && supportedLevel !== null && supportedLevel < newest,
  );
  if (older.length > 0) {
    warnings.push(
      `the cluster runs different releases, and works like the oldest of them: upgrade ${older.map(nameOf).join(' and ')}`,
    );
  }
  for (const host of tooOld) {
    warnings.push(`an instance at ${host} cannot join, because its program is too old: upgrade it`);
  }
  if (earlierCluster !== null) {
    warnings.push(
      `another cluster with this name runs at ${earlierCluster}; it is older, so only that one answers by multicast: start the instances here with empty data folders to join it, or give them another --cluster name and --group`,
    );
  }
  if (voters.length === 1 && members.length === 2) {
    warnings.push('with two instances, none can replace a dead master: start a third one');
  }
  return warnings;
}

/** With this many voters, the cluster needs a replacement for each dead one. */
const LEAST_VOTERS = 3;

/** Names the dead members, and advises a replacement only for those that lack one and can get one. */
function deadWarnings(members: readonly Member[], quorum: number): string[] {
  const voters = members.filter(({ voter }) => voter);
  const spares = members.filter(({ voter, alive }) => alive && !voter);
  const hasMajority = voters.filter(({ alive }) => alive).length >= quorum;
  // With etcd, a single instance is a quorum, and a replacement votes immediately. Otherwise the number is even during a replacement.
  let surplus =
    voters.length <= LEAST_VOTERS ? 0 : quorum === 1 ? voters.length - LEAST_VOTERS : 1 - (voters.length % 2);
  const adviceFor = ({ voter }: Member) => {
    if (!hasMajority) return 'start it again';
    if (!voter || surplus-- > 0) return 'start it again, or wait until the cluster removes it (see --replace-after)';
    const spare = spares.shift();
    return spare === undefined
      ? 'start it again, or replace it by starting another instance with an empty data folder'
      : `start it again, or wait until ${nameOf(spare)} takes its place (see --replace-after)`;
  };
  return members
    .filter(({ alive }) => !alive)
    .map((member) => {
      const since = heard(member) === NEVER ? NEVER : `last heard ${heard(member)}`;
      return `${nameOf(member)} is dead (${since}): ${adviceFor(member)}`;
    });
}

const PROBLEMS: Readonly<Record<string, string>> = {
  'disk-hangs': 'is waiting for its disk: check the disk, or move the instance to another machine',
  'not-serving': 'does not answer clients because its serving thread hangs: restart it',
  'older-data':
    'started with outdated data, and copied the missing changes from the others: if you did not restore a backup, its disk loses data and must be replaced',
  'old-program': 'cannot join the cluster, because its program is too old: upgrade the program',
};

/** Each member reports these, but one warning is enough. */
const SHARED_PROBLEMS: Readonly<Record<string, string>> = {
  'etcd-full':
    'etcd is full, so no change is stored: compact and defragment it, or raise its --quota-backend-bytes; then run `etcdctl alarm disarm`',
  'etcd-filling':
    'etcd has used most of its quota: let it compact (--auto-compaction-retention), or raise its --quota-backend-bytes',
};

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
  { title: 'HEARD', align: 'right', cell: heard, isSpare: true },
  { title: 'APPLIED', align: 'right', cell: ({ appliedIndex }) => String(appliedIndex), isSpare: true },
  { title: 'LAG', align: 'right', cell: ({ lag }) => String(lag) },
  { title: 'CHECKSUM', align: 'left', cell: shortHash, isSpare: true },
];

const LINK: Column<Member> = { title: 'LINK', align: 'left', cell: linkOf };

function byName(a: Member, b: Member): number {
  return compareNames(nameOf(a), nameOf(b));
}

/** Returns the member's name, or its id if it has never sent its name. */
function nameOf({ name, id }: Member): string {
  return name === '' ? id : name;
}

/** Returns how the instance that was asked is connected to the member, and the time of a round trip. */
function linkOf({ connection, roundTripMs }: Member): string {
  if (connection === null) return '-';
  if (roundTripMs === null) return connection;
  return `${connection} ${roundTripMs < 10 ? roundTripMs.toFixed(1) : Math.round(roundTripMs)} ms`;
}

function shortHash({ stateHash }: Member): string {
  return stateHash.slice(0, SHORT_HASH) || '-';
}

const NEVER = 'never heard';

/** Returns how long ago the last keepalive arrived. */
function heard({ lastKeepaliveMs }: Member): string {
  const seconds = lastKeepaliveMs / 1_000;
  if (lastKeepaliveMs === Number.MAX_SAFE_INTEGER) return NEVER;
  if (seconds < 10) return `${Math.round(lastKeepaliveMs)} ms ago`;
  return seconds < 600 ? `${Math.round(seconds)} s ago` : `${Math.round(seconds / 60)} min ago`;
}
