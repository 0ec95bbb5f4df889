import { join } from 'node:path';
import { BOTH_CPUS, confine, LOAD_CPU, SERVER_CPU } from '../cpus.ts';
import { openSetup, type Setup } from '../engines.ts';
import { Instance, newClusterNames, settled } from '../instances.ts';
import { type Census, type Population, runLoad, type Throughput } from '../load.ts';
import type { Cluster } from './cluster.ts';
import { type Join, joinNewcomer } from './join.ts';
import { type Restart, restartAll } from './restart.ts';

const MEMBERS = 3;

/** The measurements to choose from. Arrivals are always measured, because all others need the peers. */
export const PARTS = ['steady', 'restart', 'join'] as const;
export type Part = (typeof PARTS)[number];

export interface Plan {
  parts: ReadonlySet<Part>;
  population: Population;
  /** Duration of each steady measurement. */
  seconds: number;
  directory: string;
  setup: Setup;
}

export interface ClusterMeasurement {
  /** New peers, each acknowledged once it is durable on a quorum. */
  arrivals: Throughput;
  /** Re-announces at the master. */
  steady?: Throughput;
  /** Re-announces at a slave, which forwards them. */
  throughSlave?: Throughput;
  restart?: Restart;
  join?: Join;
  /** All swarms, counted at the master at the end. */
  census: Census;
  /** One for each member, taken at the end. If they are not equal, the replicas differ. */
  stateHashes: string[];
  /** Phases in which the master changed although no instance was killed. */
  unsettled: string[];
}

export async function measureCluster({
  parts,
  population,
  seconds,
  directory,
  setup,
}: Plan): Promise<ClusterMeasurement> {
  await using network = await openSetup(setup);
  const { args } = network;
  const names = newClusterNames();
  const start = (name: string, cpus: readonly number[]) =>
    Instance.start({ name, names, directory: join(directory, name), expect: MEMBERS, args, cpus });
  const members = await Promise.all(Array.from({ length: MEMBERS }, (_, i) => start(`m${i}`, BOTH_CPUS)));
  const cluster: Cluster = { members, population, newcomer: () => start('newcomer', [LOAD_CPU]) };
  const unsettled: string[] = [];
  const phase = async <T>(name: string, run: (master: Instance) => Promise<T>): Promise<T> => {
    const master = await settled(members);
    const result = await run(master);
    if ((await settled(members)) !== master) unsettled.push(name);
    return result;
  };
  try {
    const result: Partial<ClusterMeasurement> = {};
    result.arrivals = await phase('arrivals', (master) => runLoad('arrivals', master, population, { sleep: true }));
    if (parts.has('steady')) {
      for (const { pid } of members) confine(pid, [SERVER_CPU]);
      result.steady = await phase('steady', (master) => runLoad('steady', master, population, { seconds }));
      result.throughSlave = await phase('through a slave', (master) => {
        const slave = members.find((member) => member !== master)!;
        return runLoad('steady', slave, population, { seconds });
      });
    }
    if (parts.has('restart')) result.restart = await restartAll(cluster);
    if (parts.has('join')) {
      for (const { pid } of members) confine(pid, [SERVER_CPU]);
      result.join = await phase('join', (master) => joinNewcomer(cluster, master));
    }
    const master = await settled(members);
    result.census = await runLoad('verify', master, population);
    const { members: all } = (await master.view())!;
    const stateHashes = all.filter(({ alive }) => alive).map(({ stateHash }) => stateHash);
    return { ...result, arrivals: result.arrivals, census: result.census, stateHashes, unsettled };
  } finally {
    await Promise.all(members.map((member) => member.stop('SIGKILL')));
  }
}
