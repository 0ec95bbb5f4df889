// What is wrong with a cluster, and the command that repairs it. `status` and the pages show the same warnings.

import { waitingText } from '../../cluster/waiting-text.ts';
import { authority } from '../../net/address.ts';
import type { Cluster, Member } from '../schemas.ts';
import { adviceForDead, adviceWithoutMajority, START, START_EMPTY } from './member-advice.ts';
import { command, joined, named, type Phrase, phrase, shortHash } from './phrase.ts';

export interface ClusterWarning {
  readonly kind:
    | 'founding'
    | 'joining'
    | 'no-quorum'
    | 'election'
    | 'diverged'
    | 'dead'
    | 'problem'
    | 'lagging'
    | 'releases'
    | 'earlier-cluster'
    | 'two-instances';
  /** Set if the warning is about one dead member. */
  readonly dead?: Member;
  readonly cause: Phrase;
  readonly advice: Phrase;
}

/** A cluster whose members may carry additional fields. */
export type KnownCluster<Row extends Member = Member> = Omit<Cluster, 'members'> & { readonly members: readonly Row[] };

/** A member that is further behind is not merely waiting for the next message. */
export const LAGGING_ENTRIES = 1_000;

/**
 * Returns the warnings, the most urgent first.
 * @param tracker how the operator reaches the instance that described the cluster, as HOST:PORT
 */
export function warningsOf(cluster: KnownCluster, tracker = ownAddress(cluster)): ClusterWarning[] {
  return [
    ...aboutMaster(cluster, tracker),
    ...aboutData(cluster),
    ...aboutDead(cluster, tracker),
    ...aboutProblems(cluster),
    ...aboutReleases(cluster),
    ...aboutSetUp(cluster),
  ];
}

/** Returns how many voters must be alive so that there can be a master. Release 0.1.0 does not say it. */
export function quorumOf({ quorum, members }: KnownCluster): number {
  return quorum ?? Math.floor(members.filter(({ voter }) => voter).length / 2) + 1;
}

function* aboutMaster(cluster: KnownCluster, tracker: string): Iterable<ClusterWarning> {
  const { master, members, self, awaited = 0 } = cluster;
  const voters = members.filter(({ voter }) => voter);
  const living = voters.filter(({ alive }) => alive).length;
  if (awaited > 0) {
    yield {
      kind: 'founding',
      cause: [waitingText(awaited)],
      advice: phrase`start them with the same --cluster, --expect and key (${START}); clients get no replies yet`,
    };
  } else if (voters.length === 0) {
    yield {
      kind: 'joining',
      cause: phrase`this instance has not joined a cluster yet`,
      advice: phrase`if that lasts, check that the cluster has a master and the same name and key, and name one of its instances (${command('swarmkeeper tracker --member HOST …')})`,
    };
  } else if (master === null && living < quorumOf(cluster)) {
    yield {
      kind: 'no-quorum',
      cause: phrase`there is no master, and only ${living} of the ${voters.length} voting instances are alive`,
      advice: adviceWithoutMajority(members, self, tracker),
    };
  } else if (master === null) {
    yield {
      kind: 'election',
      cause: phrase`there is no master at the moment`,
      advice: phrase`the instances are electing one; if that lasts, ${command(`swarmkeeper events --tracker ${tracker}`)} shows why`,
    };
  }
}

function* aboutData({ members }: KnownCluster): Iterable<ClusterWarning> {
  const known = members.filter(({ stateHash }) => stateHash !== '');
  for (const index of new Set(known.map(({ appliedIndex }) => appliedIndex))) {
    const group = known.filter(({ appliedIndex }) => appliedIndex === index);
    if (group.every(({ stateHash }) => stateHash === group[0].stateHash)) continue;
    const hashes = group.map((member) => phrase`${named(member)} ${shortHash(member)}`);
    yield {
      kind: 'diverged',
      cause: phrase`the instances have different data after change ${index} (${joined(hashes, ', ')})`,
      advice: phrase`stop the one that differs, and start it with an empty data folder (${START_EMPTY})`,
    };
  }
}

function* aboutDead(cluster: KnownCluster, tracker: string): Iterable<ClusterWarning> {
  for (const [dead, advice] of adviceForDead(cluster.members, quorumOf(cluster), tracker)) {
    const isUnheard = dead.address === '';
    const doubt = isUnheard ? '. If it runs, check the network and the keys' : '';
    yield { kind: 'dead', dead, cause: phrase`${named(dead)} is dead`, advice: phrase`${advice}${doubt}` };
  }
}

function* aboutProblems({ members }: KnownCluster): Iterable<ClusterWarning> {
  for (const [problem, { cause, advice }] of Object.entries(SHARED_PROBLEMS)) {
    if (members.some(({ problems }) => problems.includes(problem))) yield { kind: 'problem', cause: [cause], advice };
  }
  for (const member of members) {
    for (const problem of member.problems.filter((each) => !(each in SHARED_PROBLEMS))) {
      const { cause, advice } = PROBLEMS[problem] ?? newerProblem(problem);
      yield { kind: 'problem', cause: phrase`${named(member)} ${cause}`, advice };
    }
    // Learners are expected to be behind while they catch up.
    if (member.alive && member.voter && member.lag > LAGGING_ENTRIES) {
      yield {
        kind: 'lagging',
        cause: phrase`${named(member)} is behind the master`,
        advice: phrase`it catches up by itself. If that lasts, its disk or network is too slow: replace it by an instance on another machine (${START_EMPTY})`,
      };
    }
  }
}

function* aboutReleases({ members, featureLevel, tooOld = [] }: KnownCluster): Iterable<ClusterWarning> {
  const newest = Math.max(featureLevel, ...members.map(({ supportedLevel }) => supportedLevel ?? featureLevel));
  const older = members.filter(({ alive, supportedLevel }) => alive && (supportedLevel ?? newest) < newest);
  if (older.length > 0) {
    yield {
      kind: 'releases',
      cause: phrase`the cluster runs different releases, and works like the oldest of them`,
      advice: phrase`upgrade ${joined(older.map(named), ' and ')}, ${UPGRADE}`,
    };
  }
  for (const host of tooOld) {
    yield {
      kind: 'releases',
      cause: phrase`an instance at ${host} cannot join, because its program is too old`,
      advice: phrase`upgrade it, ${UPGRADE}`,
    };
  }
}

function* aboutSetUp({ members, earlierCluster }: KnownCluster): Iterable<ClusterWarning> {
  if (earlierCluster !== null) {
    yield {
      kind: 'earlier-cluster',
      cause: phrase`another cluster with this name runs at ${earlierCluster}; it is older, so only that one answers by multicast`,
      advice: phrase`start the instances here with empty data folders to join it (${START_EMPTY}), or give them another --cluster name and --group`,
    };
  }
  if (members.length === 2 && members.filter(({ voter }) => voter).length === 1) {
    yield {
      kind: 'two-instances',
      cause: phrase`with two instances, none can replace a dead master`,
      advice: phrase`start a third one (${START_EMPTY})`,
    };
  }
}

function ownAddress({ members, self }: KnownCluster): string {
  const own = members.find(({ id }) => id === self);
  return own === undefined ? 'HOST' : authority(own.address, own.clientPort);
}

interface Problem {
  readonly cause: string;
  readonly advice: Phrase;
}

function newerProblem(problem: string): Problem {
  return {
    cause: `has the problem ${problem}, which this release does not know`,
    advice: phrase`run ${command('swarmkeeper status')} on its machine`,
  };
}

const UPGRADE = phrase`for example with ${command('apt install ./swarmkeeper_VERSION_ARCHITECTURE.deb')}`;

const PROBLEMS: Readonly<Record<string, Problem>> = {
  'disk-hangs': {
    cause: 'is waiting for its disk',
    advice: phrase`check the disk, or stop the instance and start it on another disk (${START_EMPTY})`,
  },
  'not-serving': {
    cause: 'does not answer clients because its serving thread hangs',
    advice: phrase`restart it, for example with ${command('systemctl restart swarmkeeper')}`,
  },
  'older-data': {
    cause: 'started with outdated data, and copied the missing changes from the others',
    advice: phrase`if you did not restore a backup, its disk loses data; stop the instance and start it on another disk (${START_EMPTY})`,
  },
  'old-program': {
    cause: 'cannot join the cluster, because its program is too old',
    advice: phrase`upgrade the program, ${UPGRADE}`,
  },
};

/** Each member reports these, but one warning is enough. */
const SHARED_PROBLEMS: Readonly<Record<string, Problem>> = {
  'etcd-full': {
    cause: 'etcd is full, so no change is stored',
    advice: phrase`compact and defragment it (${command('etcdctl compact REVISION')}, ${command('etcdctl defrag --cluster')}), or raise its --quota-backend-bytes; then run ${command('etcdctl alarm disarm')}`,
  },
  'etcd-filling': {
    cause: 'etcd has used most of its quota',
    advice: phrase`let it compact (${command('etcd --auto-compaction-retention 5m …')}), or raise its --quota-backend-bytes`,
  },
};
