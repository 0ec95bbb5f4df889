// What is wrong with a cluster, and the command that repairs it. `status` and the pages show the same warnings.

import { waitingText } from '../../cluster/waiting-text.ts';
import { authority } from '../../net/address.ts';
import type { Member } from '../schemas.ts';
import { aboutAccess } from './access-warnings.ts';
import { aboutCatalogue } from './catalogue-warnings.ts';
import { aboutCommitRule } from './commit-warnings.ts';
import { aboutHttps } from './https-warnings.ts';
import { howToRestart } from './launch-advice.ts';
import { adviceForBadData, adviceForDead, adviceWithoutMajority, howToAdd } from './member-advice.ts';
import { aboutOtherCluster, aboutSuccessor } from './other-cluster.ts';
import { command, joined, named, type Phrase, phrase, shortHash } from './phrase.ts';
import type { ClusterWarning, KnownCluster } from './warning-types.ts';

/** A member that is further behind is not merely waiting for the next message. */
export const LAGGING_ENTRIES = 1_000;

/** Returns whether the member lacks many entries, or has lacked some for seconds. */
export function isLagging({ lag, isBehind = false }: Member): boolean {
  return isBehind || lag > LAGGING_ENTRIES;
}

/**
 * Returns the warnings, the most urgent first.
 * @param tracker how the operator reaches the instance that described the cluster, as `--tracker` takes it
 */
export function warningsOf(cluster: KnownCluster, tracker = ownAddress(cluster)): ClusterWarning[] {
  // All other advice would repair the old cluster.
  const replaced = aboutSuccessor(cluster);
  if (replaced !== undefined) return [replaced];
  return [
    ...aboutMaster(cluster, tracker),
    ...aboutOtherCluster(cluster),
    ...aboutData(cluster, tracker),
    ...aboutDead(cluster, tracker),
    ...aboutProblems(cluster, tracker),
    ...aboutLag(cluster),
    ...aboutCommitRule(cluster),
    ...aboutAccess(cluster),
    ...aboutHttps(cluster),
    ...aboutCatalogue(cluster),
    ...aboutReleases(cluster),
    ...aboutSize(cluster),
  ];
}

function* aboutMaster(cluster: KnownCluster, tracker: string): Iterable<ClusterWarning> {
  const { master, members, awaited } = cluster;
  const voters = members.filter(({ voter }) => voter);
  const living = voters.filter(({ alive }) => alive).length;
  if (awaited > 0) {
    yield {
      kind: 'founding',
      cause: [waitingText(awaited)],
      advice: phrase`start them with the same --cluster, --expect and key (${howToAdd(cluster)}); clients get no replies yet`,
    };
  } else if (voters.length === 0) {
    yield {
      kind: 'joining',
      cause: phrase`this instance has not joined a cluster yet`,
      advice: phrase`if that lasts, check that the cluster has a master and the same name and key, and name one of its instances: start this one again with ${command('--member HOST')} added`,
    };
  } else if (master === null && living < cluster.quorum) {
    yield {
      kind: 'no-quorum',
      cause: phrase`there is no master, and only ${living} of the ${voters.length} voting instances are alive`,
      advice: adviceWithoutMajority(cluster, tracker),
    };
  } else if (master === null) {
    yield {
      kind: 'election',
      cause: phrase`there is no master at the moment`,
      advice: phrase`the instances are electing one; if that lasts, ${command(`swarmkeeper events --tracker ${tracker}`)} shows why`,
    };
  }
}

function* aboutData(cluster: KnownCluster, tracker: string): Iterable<ClusterWarning> {
  const known = cluster.members.filter(({ stateHash }) => stateHash !== '');
  for (const index of new Set(known.map(({ appliedIndex }) => appliedIndex))) {
    const group = known.filter(({ appliedIndex }) => appliedIndex === index);
    if (group.every(({ stateHash }) => stateHash === group[0].stateHash)) continue;
    const hashes = group.map((member) => phrase`${named(member)} ${shortHash(member)}`);
    const odd = oddOne(group, cluster.master);
    yield {
      kind: 'diverged',
      cause: phrase`the instances have different data after change ${index} (${joined(hashes, ', ')})`,
      advice: odd
        ? phrase`${named(odd)} needs a new copy: ${adviceForBadData(odd, cluster, tracker)}`
        : phrase`it is not yet clear which one is wrong, so keep their data. Run ${command(`swarmkeeper status --tracker ${tracker}`)} again when they have caught up with the master`,
    };
  }
}

/** Returns the member whose data the fewest others have. In a tie, the master's data counts as right; without it, nobody is blamed. */
function oddOne(group: readonly Member[], master: string | null): Member | undefined {
  const support = ({ stateHash }: Member) => {
    const same = group.filter((other) => other.stateHash === stateHash);
    return same.length + (same.some(({ id }) => id === master) ? 0.5 : 0);
  };
  const ranked = group.toSorted((a, b) => support(b) - support(a));
  const [best] = ranked;
  const isTie = ranked.some((other) => other.stateHash !== best.stateHash && support(other) === support(best));
  return isTie ? undefined : ranked.at(-1);
}

function* aboutDead(cluster: KnownCluster, tracker: string): Iterable<ClusterWarning> {
  for (const [dead, advice] of adviceForDead(cluster, tracker)) {
    const isUnheard = dead.lastKeepaliveMs === Number.MAX_SAFE_INTEGER;
    const doubt = isUnheard ? '. If it runs, check the network and the keys' : '';
    yield { kind: 'dead', dead, cause: phrase`${named(dead)} is dead`, advice: phrase`${advice}${doubt}` };
  }
}

function* aboutProblems(cluster: KnownCluster, tracker: string): Iterable<ClusterWarning> {
  const { members } = cluster;
  for (const [problem, { cause, advice }] of Object.entries(SHARED_PROBLEMS)) {
    if (members.some(({ problems }) => problems.includes(problem))) yield { kind: 'problem', cause: [cause], advice };
  }
  for (const member of members) {
    for (const problem of member.problems.filter((each) => !(each in SHARED_PROBLEMS))) {
      // One warning is enough for one disk.
      if (problem === 'disk-slow' && member.problems.includes('disk-hangs')) continue;
      const { cause, advice } = problemOf(problem, member, cluster, tracker);
      yield { kind: 'problem', cause: phrase`${named(member)} ${cause}`, advice };
    }
  }
}

function* aboutLag(cluster: KnownCluster): Iterable<ClusterWarning> {
  const has = (member: Member, problems: string[]): boolean => member.problems.some((each) => problems.includes(each));
  if (cluster.members.some((member) => has(member, NO_COPY))) return;
  for (const member of cluster.members) {
    // Learners are expected to be behind while they catch up.
    if (!member.alive || !member.voter || !isLagging(member) || has(member, STALLS)) continue;
    yield {
      kind: 'lagging',
      cause: phrase`${named(member)} is behind the master, so the cluster cannot rely on it`,
      advice: phrase`it should catch up by itself. If it does not, check its disk, and that its network carries large packets (MTU), or replace it by an instance on another machine (${howToAdd(cluster)})`,
    };
  }
}

function* aboutReleases({ members, featureLevel, tooOld }: KnownCluster): Iterable<ClusterWarning> {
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

function* aboutSize(cluster: KnownCluster): Iterable<ClusterWarning> {
  const { members } = cluster;
  if (members.length === 2 && members.filter(({ voter }) => voter).length === 1) {
    yield {
      kind: 'two-instances',
      cause: phrase`with two instances, none can replace a dead master`,
      advice: phrase`start a third one (${howToAdd(cluster)})`,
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

function problemOf(problem: string, member: Member, cluster: KnownCluster, tracker: string): Problem {
  switch (problem) {
    case 'disk-hangs':
      return {
        cause: 'is waiting for its disk',
        advice: phrase`check the disk. If it must be replaced, ${adviceForBadData(member, cluster, tracker)}`,
      };
    case 'not-serving':
      return {
        cause: 'does not answer clients because its serving thread hangs',
        advice: howToRestart(member, cluster.members),
      };
    case 'disk-slow':
      return {
        cause: 'has a slow disk',
        advice: phrase`check the disk, and what else uses it. If it must be replaced, ${adviceForBadData(member, cluster, tracker)}`,
      };
    case 'main-thread-hangs':
      return {
        cause: 'does not serve its API and pages because its main thread hangs',
        advice: phrase`${howToRestart(member, cluster.members)}. If it does not stop, kill its process`,
      };
    case 'older-data':
      return {
        cause: 'started with outdated data, and copied the missing changes from the others',
        advice: phrase`if you did not restore a backup, its disk loses data and must be replaced: ${adviceForBadData(member, cluster, tracker)}`,
      };
    case 'old-program':
      return {
        cause: 'cannot join the cluster, because its program is too old',
        advice: phrase`upgrade the program, ${UPGRADE}`,
      };
    case 'no-room-to-copy':
      return {
        cause: 'has no disk space for the copy of its data that another instance needs to catch up',
        advice: phrase`free some space on its disk (its log says how much), or let another instance make the copy: ${stepDown(tracker)}`,
      };
    case 'cannot-copy':
      return {
        cause: 'cannot make the copy of its data that another instance needs to catch up',
        advice: phrase`its log says why. To let another instance make the copy, run ${stepDown(tracker)}`,
      };
    case 'replaced':
      return {
        cause: 'serves nobody, because it has met a cluster that was restored from this one',
        advice: phrase`run ${command('swarmkeeper status')} on its machine`,
      };
    case 'memory-low':
      return { cause: 'has used most of its memory limit', advice: MORE_MEMORY };
    case 'memory-full':
      return { cause: 'has no memory for more peers, so new ones must wait', advice: MORE_MEMORY };
    default:
      return {
        cause: `has the problem ${problem}, which this release does not know`,
        advice: phrase`run ${command('swarmkeeper status')} on its machine`,
      };
  }
}

function stepDown(tracker: string): Phrase {
  return phrase`${command(`swarmkeeper step-down --tracker ${tracker}`)}`;
}

/** These problems have warnings of their own, which say why a member is behind. */
const STALLS = ['disk-hangs', 'not-serving'];
const NO_COPY = ['no-room-to-copy', 'cannot-copy'];

const MORE_MEMORY = phrase`give it more memory, and restart it`;
const UPGRADE = phrase`for example with ${command('apt install ./swarmkeeper_VERSION_ARCHITECTURE.deb')}`;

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
