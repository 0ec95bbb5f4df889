// What to do about dead members. This mirrors the policy in src/cluster/consensus/reconfiguration.ts.

import { authority } from '../../net/address.ts';
import type { Member } from '../schemas.ts';
import { command, named, type Phrase, phrase } from './phrase.ts';

/** We cannot know how an instance is run, so advice names both usual ways. */
export const START = phrase`${command('swarmkeeper tracker …')} or ${command('systemctl start swarmkeeper')}`;
export const START_EMPTY = command('swarmkeeper tracker --data NEW-FOLDER …');

/** With this many voters, the cluster needs a replacement for each dead one. */
const LEAST_VOTERS = 3;

/**
 * Returns the advice for each dead member. It names a removal only if the cluster can afford it.
 * @param tracker the value of `--tracker` in commands
 */
export function adviceForDead(members: readonly Member[], quorum: number, tracker: string): Map<Member, Phrase> {
  const voters = members.filter(({ voter }) => voter);
  const spares = members.filter(({ voter, alive }) => alive && !voter);
  const dead = members.filter(({ alive }) => !alive);
  const hasMajority = voters.filter(({ alive }) => alive).length >= quorum;
  const restart = phrase`start it again (${START})`;
  let surplus = voters.length - LEAST_VOTERS;
  const adviceFor = (member: Member): Phrase => {
    if (!hasMajority) return restart;
    const removal = command(`swarmkeeper members remove ${argumentFor(member, dead)} --tracker ${tracker}`);
    const remove = phrase`${removal} on the machine at that address, or with the admin token`;
    const spare = member.voter ? spares.shift() : undefined;
    if (spare !== undefined) {
      return phrase`${restart}, or let ${named(spare)} take its place: wait for --replace-after, or run ${remove}`;
    }
    if (!member.voter || surplus-- > 0) return phrase`${restart}; if it will not return, run ${remove}`;
    return phrase`${restart}, or replace it by starting another instance with an empty data folder (${START_EMPTY})`;
  };
  return new Map(dead.map((member) => [member, adviceFor(member)]));
}

/** Returns the way out if a majority of the voters is lost. It uses the living member that has the most data. */
export function adviceWithoutMajority(members: readonly Member[], self: string, tracker: string): Phrase {
  const own = members.find(({ id }) => id === self)?.appliedIndex ?? 0;
  const ahead = members.filter(({ alive, appliedIndex }) => alive && appliedIndex > own);
  const best = ahead.toSorted((a, b) => b.appliedIndex - a.appliedIndex).at(0);
  const source = best === undefined ? tracker : authority(best.address, best.clientPort);
  const backup = command(`swarmkeeper backup FILE --tracker ${source}`);
  const restore = command('swarmkeeper restore FILE --data NEW-FOLDER');
  return phrase`start the dead ones again, since electing a master takes a majority. If they run, check the network, the keys and the logs. If their data is permanently lost, run ${backup}, stop all instances, and make a new cluster with ${restore}`;
}

/** Returns the name if no other dead member has it and every shell takes it as one word, and otherwise the id. */
function argumentFor({ name, id }: Member, dead: readonly Member[]): string {
  const isUnique = dead.filter((other) => other.name === name).length === 1;
  return isUnique && /^\w[\w.-]*$/.test(name) ? name : id;
}
