import { findProgram } from '../test/harness/programs.ts';
import { LAST_RELEASE } from '../test/upgrades/releases.ts';
import { enterClientNetwork } from './clients/network.ts';
import { measureEtcd } from './replication/etcd.ts';
import { LOADS, type Load } from './replication/loads.ts';
import { type Result, reportCosts, reportRatios } from './replication/report.ts';
import { measureCluster, type Variant } from './replication/swarmkeeper.ts';
import type { Cost, Window } from './replication/usage.ts';
import { DATA_OPTION, JSON_OPTION, runBenchmark } from './runner/benchmark.ts';
import { scratchFolder } from './runner/folders.ts';
import { installRelease, LAUNCHER } from './runner/install.ts';
import { COUNT, listOf, namesOf, oneOf, option, POSITIVE_COUNT, selection, UsageError } from './runner/options.ts';

const VARIANTS = {
  swarmkeeper: async () => ({ launcher: LAUNCHER, args: [] }),
  'commit-all': async () => ({ launcher: LAUNCHER, args: ['--commit', 'all'] }),
  release: async () => ({ launcher: (await installRelease(LAST_RELEASE)).launcher, args: [] }),
} satisfies Record<string, () => Promise<Variant>>;

type System = keyof typeof VARIANTS | 'etcd';

await runBenchmark({
  description: `Measures the CPU time, memory and bytes written of each instance in a cluster of three, while peers come and go. Needs root.
The system commit-all runs with --commit all. The system release is Swarmkeeper ${LAST_RELEASE.version}.`,
  options: {
    loads: selection(namesOf(LOADS), 'the loads'),
    systems: option(listOf(oneOf([...namesOf(VARIANTS), 'etcd'])), 'swarmkeeper,etcd', 'what to compare'),
    seconds: option(POSITIVE_COUNT, 300, 'of each load; one write of the tables follows, and counts'),
    warmUp: option(COUNT, 60, 'idle seconds before it, in which a new process compiles code and shrinks its heap'),
    data: DATA_OPTION,
    json: JSON_OPTION,
  },
  operands: 'loads',
  examples: ['idle small --seconds 30', 'medium --systems swarmkeeper,commit-all,release,etcd'],
  check({ systems }) {
    if (systems.includes('etcd') && !findProgram('etcd'))
      throw new UsageError('etcd is missing; apt-get install etcd-server');
  },
  async run({ loads, systems, data, seconds, warmUp }, report) {
    report.disk(scratchFolder(data));
    enterClientNetwork();
    const window: Window = { seconds, warmUpSeconds: warmUp };
    const results: Result[] = [];
    for (const load of loads) {
      for (const system of systems) {
        await report.attempt(`${load}, ${system}`, async () => {
          const { problems = [], ...cost } = await measure(system, scratchFolder(data), LOADS[load], window);
          for (const problem of problems) report.wrong(`${load}, ${system}: ${problem}`);
          results.push({ load, system, ...cost });
        });
      }
    }
    report.results({ results });
    reportCosts(report, results);
    reportRatios(report, results);
  },
});

async function measure(system: System, folder: string, load: Load, window: Window): Promise<Cost> {
  if (system === 'etcd') return await measureEtcd(folder, load, window);
  return await measureCluster(folder, await VARIANTS[system](), load, window);
}
