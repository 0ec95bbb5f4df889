import { join } from 'node:path';
import { enterClientNetwork } from './clients/network.ts';
import { SETUP_OPTIONS } from './engines.ts';
import { etcd, etcdTuned } from './failover/etcd.ts';
import { FAULTS, type Fault } from './failover/faults.ts';
import { loaded } from './failover/loaded.ts';
import { reportTrials, type TrialOf } from './failover/report.ts';
import { release, sites, swarmkeeper } from './failover/swarmkeeper.ts';
import type { RunningSystem, System } from './failover/system.ts';
import { strike } from './failover/trial.ts';
import { DATA_OPTION, JSON_OPTION, runBenchmark } from './runner/benchmark.ts';
import { scratchFolder } from './runner/folders.ts';
import { COUNT, listOf, namesOf, oneOf, option, POSITIVE_COUNT, selection, type Values } from './runner/options.ts';

const SYSTEMS = {
  swarmkeeper,
  loaded,
  release,
  sites,
  etcd,
  'etcd-tuned': etcdTuned,
};
const OWN_SYSTEMS: readonly System[] = [swarmkeeper, loaded, release, sites];

/** Rivals get half as many faults, because each one takes them much longer. */
const RIVAL_SHARE = 0.5;

const OPTIONS = {
  systems: option(listOf(oneOf(namesOf(SYSTEMS))), 'swarmkeeper,etcd,etcd-tuned', 'what to compare'),
  faults: selection(namesOf(FAULTS), 'how the master fails'),
  kills: option(COUNT, 30, 'how often the master is killed; rivals half as often'),
  others: option(COUNT, 10, 'how often each other fault strikes; rivals half as often'),
  rounds: option(POSITIVE_COUNT, 2, 'interleaved rounds among which these are divided'),
  ...SETUP_OPTIONS,
  data: DATA_OPTION,
  json: JSON_OPTION,
};

await runBenchmark({
  description: `Makes the master of a cluster fail again and again, and measures how long clients get no answer.
The system release is the last release. The system sites is at three sites, 20 ms apart.
The system loaded also answers 30,000 requests per second from 400,000 peers. Both sites and loaded need root.`,
  options: OPTIONS,
  examples: ['--systems swarmkeeper --faults kill --kills 10 --rounds 1'],
  async run(options, report) {
    if (options.systems.includes('loaded')) enterClientNetwork();
    const directory = scratchFolder(options.data);
    report.disk(directory);
    const trials: TrialOf[] = [];
    for (let round = 1; round <= options.rounds; round++) {
      for (const system of options.systems.map((name) => SYSTEMS[name])) {
        const faults = schedule(system, round, options);
        await report.attempt(
          `round ${round} of ${options.rounds}, ${system.name}, ${faults.length} faults`,
          async () => {
            const running = await system.start(join(directory, `${system.name}-${round}`), options);
            await strikeAll(system, running, faults, trials);
          },
        );
      }
    }
    reportTrials(report, trials);
  },
});

/** The faults of one system in one round, evenly mixed. */
function schedule(system: System, round: number, { faults, kills, others, rounds }: Values<typeof OPTIONS>): Fault[] {
  const share = OWN_SYSTEMS.includes(system) ? 1 : RIVAL_SHARE;
  return faults
    .filter((name) => system.faults?.includes(name) ?? true)
    .flatMap((name) => {
      const all = Math.ceil((name === 'kill' ? kills : others) * share);
      const now = Math.floor((all * round) / rounds) - Math.floor((all * (round - 1)) / rounds);
      return Array.from({ length: now }, (_, i) => ({ fault: FAULTS[name], place: (i + 0.5) / now }));
    })
    .sort((a, b) => a.place - b.place)
    .map(({ fault }) => fault);
}

/** Causes the faults one by one and adds the results to `trials`. Stops at the first failure. */
async function strikeAll(system: System, running: RunningSystem, faults: readonly Fault[], trials: TrialOf[]) {
  try {
    for (const fault of faults) trials.push({ system: system.name, ...(await strike(running, fault)) });
  } finally {
    await running.close();
  }
}
