// What to do about dead members. This mirrors the policy in src/cluster/consensus/reconfiguration.ts.

import { authority } from '../../net/address.ts';
import type { Launch } from '../launch-schemas.ts';
import type { Member } from '../schemas.ts';
import { howToEmpty, howToRestore, howToStart } from './launch-advice.ts';
import { commandText } from './launch-commands.ts';
import { command, named, type Phrase, phrase } from './phrase.ts';
import type { KnownCluster } from './warning-types.ts';

/** With this many voters, the cluster needs a replacement for each dead one. */
const LEAST_VOTERS = 3;

/**
 * Returns the advice for each dead member. It names a removal only if the cluster can afford it.
 * @param tracker the value of `--tracker` in commands
 */
export function adviceForDead(cluster: KnownCluster, tracker: string): Map<Member, Phrase> {
  const { members } = cluster;
  const voters = members.filter(({ voter }) => voter);
  const spares = members.filter(({ voter, alive }) => alive && !voter);
  const dead = members.filter(({ alive }) => !alive);
  const replaced = takeSuccessors(dead, spares);
  let surplus = voters.length - LEAST_VOTERS;
  const adviceFor = (member: Member): Phrase => {
    const restart = phrase`start it again (${howToStart(member, members)})`;
    if (!hasMajority(cluster)) return unlessJoining(cluster, restart);
    const removal = command(`swarmkeeper members remove ${argumentFor(member, dead)} --tracker ${tracker}`);
    const remove = phrase`${removal} on the machine at that address, or with the admin token`;
    if (replaced.has(member)) {
      return phrase`a new instance with the same name has joined, and will take its place: wait for --replace-after (a minute by default), or run ${remove}`;
    }
    const spare = member.voter ? spares.shift() : undefined;
    if (spare !== undefined) {
      return phrase`${restart}, or let ${named(spare)} take its place: wait for --replace-after (a minute by default), or run ${remove}`;
    }
    if (!member.voter || surplus-- > 0) return phrase`${restart}; if it will not return, run ${remove}`;
    if (member.launch?.manager?.kind === 'kubernetes') {
      return phrase`${restart}. If its volume is lost, ${howToEmpty(member, members, member)}`;
    }
    return phrase`${restart}, or replace it by starting another instance with an empty data folder (${howToAdd(cluster)})`;
  };
  return new Map(dead.map((member) => [member, adviceFor(member)]));
}

/** Returns the dead voters that have returned with an empty data folder, and takes their successors out of `spares`. */
function takeSuccessors(dead: readonly Member[], spares: Member[]): Set<Member> {
  const replaced = new Set<Member>();
  for (const member of dead) {
    const at = spares.findIndex(({ name }) => name !== '' && name === member.name);
    if (!member.voter || at < 0) continue;
    spares.splice(at, 1);
    replaced.add(member);
  }
  return replaced;
}

/** Returns the way out if a majority of the voters is lost. It uses the living member that has the most data. */
export function adviceWithoutMajority(cluster: KnownCluster, tracker: string): Phrase {
  const { members, self, otherCluster } = cluster;
  const restart = phrase`start the dead ones again, since electing a master takes a majority. If they run, check the network, the keys and the logs`;
  const own = members.find(({ id }) => id === self);
  // A restore would replace the other cluster, which may have replaced this one, by older data.
  if (own === undefined || otherCluster) return unlessJoining(cluster, restart);
  const ahead = members.filter(({ alive, appliedIndex }) => alive && appliedIndex > own.appliedIndex);
  const best = ahead.toSorted((a, b) => b.appliedIndex - a.appliedIndex).at(0);
  const source = best === undefined ? tracker : authority(best.address, best.clientPort);
  const backup = command(`swarmkeeper backup FILE --without-majority --tracker ${source}`);
  const survivor = best ?? own;
  return phrase`${restart}. If their data is permanently lost, run ${backup} on the machine of ${named(survivor)}, stop all instances, and make a new cluster there with ${howToRestore(survivor)}`;
}

/** Another warning then says how to join the other cluster, and the operator must choose. */
function unlessJoining({ otherCluster }: KnownCluster, advice: Phrase): Phrase {
  const mayJoin = otherCluster && otherCluster.relation !== 'predecessor';
  return mayJoin ? phrase`unless you join the other cluster, ${advice}` : advice;
}

/** Returns how to give a living member a new copy of the data. It never empties a member without which there would be no master. */
export function adviceForBadData(member: Member, cluster: KnownCluster, tracker: string): Phrase {
  const { members, master } = cluster;
  const others = members.filter(({ id, alive, voter }) => alive && voter && id !== member.id);
  if (master === null || others.length < cluster.quorum) {
    return phrase`keep its data, because the cluster has no majority without it. Save the data with ${command(`swarmkeeper backup FILE --without-majority --tracker ${tracker}`)}, and start or add other instances first`;
  }
  return howToEmpty(member, members, others.find(({ id }) => id === master) ?? others[0]);
}

/** Returns how to start a further instance. */
export function howToAdd({ joinCommand, members, self }: KnownCluster): Phrase {
  const launch = members.find(({ id }) => id === self)?.launch;
  if (launch?.manager?.kind === 'kubernetes') return phrase`raise the replicas of the StatefulSet`;
  const line = command(launch ? withProgramOf(launch, joinCommand) : joinCommand);
  if (joinCommand.includes(' --key-file ')) return phrase`${line}, with a copy of the cluster's key`;
  // `up --member` always needs a key.
  return joinCommand.startsWith('swarmkeeper up ') ? phrase`${line}, with the cluster's key in SWARMKEEPER_KEY` : line;
}

/** The public command hides the program's path, and so works only in a checkout. A reader who may see the launch gets that path. */
function withProgramOf({ program, isWindows }: Launch, joinCommand: string): string {
  return joinCommand.replace(/^bin\/swarmkeeper/, () => commandText([program], isWindows));
}

export function hasMajority(cluster: KnownCluster): boolean {
  return cluster.members.filter(({ voter, alive }) => voter && alive).length >= cluster.quorum;
}

/** Returns the name if no other dead member has it and every shell takes it as one word, and otherwise the id. */
function argumentFor({ name, id }: Member, dead: readonly Member[]): string {
  const isUnique = dead.filter((other) => other.name === name).length === 1;
  return isUnique && /^\w[\w.-]*$/.test(name) ? name : id;
}
