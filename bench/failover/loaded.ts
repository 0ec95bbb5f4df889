/** Three instances of Swarmkeeper under the load of a public tracker. Call `enterClientNetwork` first. */
import { replyProblems } from '../clients/checks.ts';
import { Clients, populationOf } from '../clients/clients.ts';
import type { Instance } from '../instances.ts';
import { intervalFor, paceOf } from '../public/pace.ts';
import { LAUNCHER } from '../runner/install.ts';
import { runWithSetup } from './swarmkeeper.ts';
import type { System } from './system.ts';

/** The paced load of the benchmark `public`. */
const LOAD = { population: populationOf(400_000), rate: 30_000 };
const PHASE_SECONDS = 30;
/** Clients repeat a lost request after two seconds, which lengthens a phase that ends during a fault. */
const LEAST_RATE_SHARE = 0.9;

export const loaded: System = {
  name: 'swarmkeeper, loaded',
  async start(directory, setup) {
    const system = await runWithSetup(directory, setup, LAUNCHER, ['--interval', `${intervalFor(LOAD)}`]);
    // The load enters through one instance, which must survive every fault.
    const entrance = system.members[0] as Instance;
    const leaveEntrance = async () => {
      if ((await system.settled()) === entrance) await system.stepDown(entrance);
    };
    await leaveEntrance();
    const clients = new Clients(entrance.port, LOAD.population);
    const problems = replyProblems(await clients.fill(paceOf(LOAD.rate)));
    const closing = new AbortController();
    const load = keepAnnouncing(clients, closing.signal).catch((error: Error) => [error.message]);
    return {
      ...system,
      prepare: leaveEntrance,
      async close() {
        closing.abort();
        problems.push(...(await load));
        clients[Symbol.dispose]();
        await system.close();
        if (problems.length > 0) throw new Error(problems.join('; '));
      },
    };
  },
};

/** Announces until the signal is aborted, and then counts the peers. Returns what the clients found wrong. */
async function keepAnnouncing(clients: Clients, signal: AbortSignal): Promise<string[]> {
  const pace = paceOf(LOAD.rate);
  const problems: string[] = [];
  while (!signal.aborted) {
    const tally = await clients.announce({ ...pace, seconds: PHASE_SECONDS });
    problems.push(...replyProblems(tally, pace.perSecond * LEAST_RATE_SHARE));
  }
  return [...problems, ...replyProblems(await clients.census())];
}
