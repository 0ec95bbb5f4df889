/** Fills a new cluster of three, and measures it under a steady load. */
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { replyProblems } from '../clients/checks.ts';
import { Clients, populationOf } from '../clients/clients.ts';
import { mountCountedDisk } from '../counted-disk.ts';
import { Instance, newClusterNames, settled } from '../instances.ts';
import { readMetrics } from '../metrics.ts';
import { whileRunning } from '../program.ts';
import { writeTables } from '../write-tables.ts';
import type { Load } from './loads.ts';
import { type Cost, type Window, watchUsage } from './usage.ts';

export interface Variant {
  readonly launcher: string;
  readonly args: readonly string[];
}

const NAMES = ['a', 'b', 'c'];

export async function measureCluster(folder: string, variant: Variant, load: Load, window: Window): Promise<Cost> {
  await using cleanup = new AsyncDisposableStack();
  const disks = NAMES.map((name) => cleanup.use(mountCountedDisk(join(folder, name))));
  const options = { ...variant, names: newClusterNames(), expect: NAMES.length };
  const instances = await Promise.all(
    NAMES.map((name) => Instance.start({ ...options, name, directory: join(folder, name, 'data') })),
  );
  for (const instance of instances) cleanup.defer(() => instance.stop('SIGKILL'));
  const master = await settled(instances);
  using clients = new Clients(master.port, { ...populationOf(load.peers), onlyChanges: true });
  const problems = replyProblems(await whileRunning(master, clients.fill()));
  await Promise.all(instances.map(writeTables));
  await delay(window.warmUpSeconds * 1000);

  if ((await settled(instances)) !== master) problems.push('the master changed while the peers arrived');
  const members = instances.map(({ pid }, index) => ({ ...disks[index], pid }));
  const before = await readMetrics(master.port);
  const stop = watchUsage(members, master.pid, window.seconds);
  if (load.rate === 0) {
    await delay(window.seconds * 1000);
    return { instances: stop(), rate: 0, problems };
  }
  const tally = await whileRunning(master, clients.announce({ seconds: window.seconds, perSecond: load.rate }));
  await Promise.all(instances.map(writeTables));
  const usages = stop();

  const after = await readMetrics(master.port);
  const logged = after('announces_logged_total') - before('announces_logged_total');
  problems.push(...replyProblems(tally));
  if (tally.repeated > 0) problems.push(`${tally.repeated} announces had to be repeated`);
  if (after('term') !== before('term')) problems.push('there was an election');
  if (!(logged >= tally.announces)) problems.push(`only ${logged} of ${tally.announces} changes were logged`);
  return {
    instances: usages,
    rate: tally.announces / window.seconds,
    latency: { medianMs: tally.medianChangeMs, p99Ms: tally.p99ChangeMs },
    problems,
  };
}
