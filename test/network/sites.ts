import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import type { Stage, StageMember } from '../faults/stage.ts';
import { causesNoElection } from './causes-no-election.ts';
import { CUTS, cutOff } from './cuts.ts';
import type { Lan } from './lan.ts';
import { type LanScene, scenesOnLan } from './lan-place.ts';

type FaultName = 'killed' | 'suspended' | 'cut off';

interface Fault {
  begin(victim: StageMember, lan: Lan): Promise<void>;
  end(victim: StageMember, lan: Lan): Promise<void>;
}

const FAULTS: Record<FaultName, Fault> = {
  killed: { begin: (victim) => victim.kill(), end: (victim) => victim.start() },
  suspended: { begin: async (victim) => victim.pause(), end: async (victim) => victim.resume() },
  'cut off': {
    begin: (victim, lan) => cutOff(lan, victim.name, lan.names, CUTS[0]),
    end: (_, lan) => lan.heal(),
  },
};

export interface SiteFaults {
  /** Between two members, one way. */
  readonly delayMs: number;
  readonly master: readonly FaultName[];
  readonly slave: readonly FaultName[];
}

function replacesMaster({ begin, end }: Fault): LanScene {
  return async (stage, lan) => {
    const old = await stage.master();
    await begin(old, lan);
    await stage.watch.takeoverFrom(old);
    await stage.serves();
    await end(old, lan);
    await stage.voters(3);
    assert.notEqual((await stage.master()).name, old.name);
  };
}

/** Causes faults at the master and at a slave of three members that have no multicast. */
export function faultsAtSites(t: TestContext, { delayMs, master, slave }: SiteFaults): Promise<void> {
  const scenes: Record<string, LanScene> = {
    'they find each other by unicast': (stage) => connectedByUnicast(stage, 2 * delayMs),
  };
  for (const name of master) {
    scenes[`a master that is ${name} is replaced, and returns as a slave`] = replacesMaster(FAULTS[name]);
  }
  for (const name of slave) {
    scenes[`a slave that is ${name} does not disturb the others`] = causesNoElection(
      (cast) => FAULTS[name].begin(cast.slave, cast.lan),
      (cast) => FAULTS[name].end(cast.slave, cast.lan),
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
