// After a kill or a start, the cluster elects a master and reassigns votes by itself. This file tells when it has finished,
// and puts the result into words.

import type { Cluster, Member } from '../../src/api/schemas.ts';

/** The instances by role. Each list has their names. */
export interface Status {
  /** Undefined if the majority is lost. */
  readonly master: string | undefined;
  /** The running voters other than the master. */
  readonly slaves: readonly string[];
  readonly spares: readonly string[];
  /** Only those that still have a vote. */
  readonly dead: readonly string[];
  readonly voters: number;
  readonly majority: number;
}

/**
 * Returns the status as one instance sees it, or undefined while an election or a change of the voters is still due.
 * @param running the names of the running instances; the demo knows them before the cluster does
 */
export function settledStatus(view: Cluster, running: readonly string[]): Status | undefined {
  const voters = namesOf(view.members.filter(({ voter }) => voter));
  // An instance that is starting knows no voters yet.
  if (voters.length === 0) return undefined;
  const living = voters.filter((name) => running.includes(name));
  const dead = voters.filter((name) => !running.includes(name));
  const spares = running.filter((name) => !voters.includes(name));
  const majority = Math.floor(voters.length / 2) + 1;
  const common = { spares, dead, voters: voters.length, majority };
  if (living.length < majority) return { ...common, master: undefined, slaves: living };

  const master = view.members.find(({ id }) => id === view.master)?.name;
  if (master === undefined || !running.includes(master)) return undefined;
  // The cluster keeps the number of voters odd. One spare replaces a dead voter, and two spares get their votes together.
  const lastingSpares = dead.length > 0 ? 0 : 1;
  if (voters.length % 2 === 0 || spares.length > lastingSpares) return undefined;
  return { ...common, master, slaves: living.filter((name) => name !== master) };
}

/** Returns lines that list the instances, and say what the viewer can do next. */
export function describeStatus(status: Status): string[] {
  const { master, slaves, spares, dead } = status;
  const lines = [`Master: ${master ?? 'none'}`];
  if (slaves.length > 0) lines.push(`Slaves: ${slaves.join(' ')}`);
  if (spares.length > 0) lines.push(`Spare:  ${spares.join(' ')} (a learner, to keep the number of voters odd)`);
  if (dead.length > 0) lines.push(`Dead:   ${dead.join(' ')}`);
  return [...lines, ...advise(status)];
}

function advise({ dead, voters, majority }: Status): string[] {
  const living = voters - dead.length;
  const count = `Running voters: ${living} of ${voters}.`;
  if (living > majority) return [`${count} The cluster survives the next kill.`];
  if (living === majority) {
    return [`${count} One more kill loses the majority.`, 'To prevent that, press a or r first.'];
  }
  return [
    `${count} The majority is lost: an election needs ${majority}.`,
    'A minority never answers clients, because the others might only be',
    'cut off and have a master of their own. No data is lost.',
    'Press r to restart a dead instance with its data.',
  ];
}

function namesOf(members: readonly Member[]): string[] {
  return members.map(({ name }) => name).sort((a, b) => a.localeCompare(b, 'en', { numeric: true }));
}
