import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import type { Stage, StageMember } from '../faults/stage.ts';
import { causesNoElection } from './causes-no-election.ts';
import { CUTS, cutOff, sourcesAfter } from './cuts.ts';
import type { Lan } from './lan.ts';
import { type LanScene, scenesOnLan } from './lan-place.ts';

interface Fault {
  readonly what: string;
  begin(victim: StageMember, lan: Lan): Promise<void>;
  end(victim: StageMember, lan: Lan): Promise<void>;
}

const FAULTS: readonly Fault[] = [
  { what: 'killed', begin: (victim) => victim.kill(), end: (victim) => victim.start() },
  { what: 'suspended', begin: async (victim) => victim.pause(), end: async (victim) => victim.resume() },
  {
    what: 'cut off',
    begin: (victim, lan) => cutOff(lan, victim.name, lan.names, CUTS[0]),
    end: (_, lan) => lan.heal(),
  },
];

function replacesMaster({ begin, end }: Fault): LanScene {
  return async (stage, lan) => {
    const old = await stage.master();
    await begin(old, lan);
    await sourcesAfter(stage, old);
    await stage.serves();
    await end(old, lan);
    await stage.voters(3);
    assert.notEqual((await stage.master()).name, old.name);
  };
}

/**
 * Causes each fault at the master and at a slave of three members that have no multicast.
 * @param delayMs between two members, one way
 */
export function faultsAtSites(t: TestContext, delayMs: number): Promise<void> {
  const scenes: Record<string, LanScene> = {
    'they find each other by unicast': (stage) => connectedByUnicast(stage, 2 * delayMs),
  };
  for (const fault of FAULTS) {
    scenes[`a master that is ${fault.what} is replaced, and returns as a slave`] = replacesMaster(fault);
    scenes[`a slave that is ${fault.what} does not disturb the others`] = causesNoElection(
      ({ slave, lan }) => fault.begin(slave, lan),
      ({ slave, lan }) => fault.end(slave, lan),
    );
  }
  return scenesOnLan(t, { site: { delayMs } }, scenes);
}

/** Waits until every instance is connected to all others by unicast, and knows how far away they are. */
async function connectedByUnicast(stage: Stage, roundTripMs: number): Promise<void> {
  await waitFor('connections by unicast', async () => {
    const views = await Promise.all(stage.alive.map(({ api }) => api.cluster()));
    const others = views.flatMap(({ self, members }) => members.filter(({ id }) => id !== self));
    return others.every(
      (member) => member.connection === 'unicast' && member.roundTripMs !== null && member.roundTripMs >= roundTripMs,
    );
  });
}
