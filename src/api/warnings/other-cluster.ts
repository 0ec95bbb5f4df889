// What to do about another cluster with the same name. If one was restored from the other, the old one must join the new one. Otherwise
// this instance cannot know which one the operator needs, so the advice depends on what `status` shows there.

import { authority } from '../../net/address.ts';
import { howToChangeCluster } from './launch-advice.ts';
import { capitalized, command, named, type Phrase, phrase } from './phrase.ts';
import type { ClusterWarning, KnownCluster } from './warning-types.ts';

const USUAL_CLIENT_PORT = 6_969;

/** Returns the only warning that an instance needs if a new cluster has replaced its own. */
export function aboutSuccessor({ members, self, otherCluster: other }: KnownCluster): ClusterWarning | undefined {
  const own = members.find(({ id }) => id === self);
  if (own === undefined || other?.relation !== 'successor') return undefined;
  const keyFile = own.launch?.up?.keyFile ?? own.launch?.options.find(([flag]) => flag === '--key-file')?.[1];
  const giveKey = keyFile ? `copy that to ${keyFile}` : 'give it to this instance';
  const key = other.isUnmet ? `If the new cluster has another key, first ${giveKey}. ` : '';
  const givesWay = own.problems.includes('replaced');
  const effect = givesWay ? ', so it serves nobody' : '';
  const restart = givesWay ? ' and restart this instance' : '';
  return {
    kind: 'replaced',
    cause: phrase`${named(own)} belongs to an old cluster, and a new one with this name runs at ${other.address}${effect}`,
    advice: phrase`let this instance join it, unless it is only a trial; in that case, stop the trial${restart}. The old data is kept. ${key}${capitalized(howToChangeCluster(own, other))}`,
  };
}

export function* aboutOtherCluster(cluster: KnownCluster): Iterable<ClusterWarning> {
  const { master, members, self, earlierCluster, otherCluster: other } = cluster;
  const own = members.find(({ id }) => id === self);
  if (own === undefined) return;
  if (other?.relation === 'predecessor') {
    yield {
      kind: 'earlier-cluster',
      cause: phrase`another cluster with this name runs at ${other.address}; it is the old one, and peers that search by multicast do not find this one meanwhile`,
      advice: phrase`run ${command('swarmkeeper status')} on that machine, which says how to join this cluster`,
    };
  } else if (other && (other.isNamed || master === null)) {
    const folder = own.launch ? `its data folder ${own.launch.data}` : 'its data folder';
    const cause = other.isNamed
      ? phrase`this instance was told to join the cluster at ${other.address}, but ${folder} belongs to another cluster`
      : phrase`another cluster with this name runs at ${other.address}, and ${folder} does not belong to that one`;
    const status = statusAt(other.address, own.clientPort);
    yield {
      kind: 'other-cluster',
      cause,
      advice: phrase`they never merge. Only if ${status} shows a master, and you do not need the data here, let this instance join that cluster: ${howToChangeCluster(own, other)}`,
    };
  } else if (earlierCluster !== null) {
    yield {
      kind: 'earlier-cluster',
      cause: phrase`another cluster with this name runs at ${earlierCluster}; it is older, so only that one answers by multicast`,
      advice: phrase`they never merge. If ${statusAt(earlierCluster, own.clientPort)} shows no master, follow its advice, or stop that instance. Otherwise stop the cluster that you do not need, or give one of them another --cluster name and --group`,
    };
  }
}

/** The client port of the other cluster is unknown. If this one has the usual port, so does that one, most likely. */
function statusAt(address: string, ownPort: number): Phrase {
  const usual = authority(address, USUAL_CLIENT_PORT);
  return command(
    `swarmkeeper status --tracker ${ownPort === USUAL_CLIENT_PORT ? usual : usual.replace(/\d+$/, 'PORT')}`,
  );
}
