/** Fills a new cluster of three, and measures it under a steady load. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { compileArrivals, compileChanges } from '../compile.ts';
import { Instance, newClusterNames, settled } from '../instances.ts';
import { readMetrics } from '../metrics.ts';
import { startProgram } from '../program.ts';
import { waitForTables } from '../wait-for-tables.ts';
import { isCheckpointed } from './checkpoints.ts';
import { measureInstance } from './instance-usage.ts';
import type { Load } from './loads.ts';
import { type Cost, measureUsage, type Window } from './usage.ts';

export interface Variant {
  readonly launcher: string;
  readonly args: readonly string[];
}

/** The output of changes.c. */
interface Replies {
  readonly sent: number;
  readonly answered: number;
  readonly reannounced: number;
  readonly medianMs: number;
  readonly p99Ms: number;
}

const NAMES = ['a', 'b', 'c'];
const PEERS_PER_CONTENT = 4;
const FILL_IN_FLIGHT = 2_048;
/** Filling, and writing the tables, may take this long before the first peers are too old for the load. */
const SETUP_SECONDS = 60;
/** With fewer, the load is not the one that it claims to be. */
const LEAST_TOUCH_SHARE = 0.95;

/** @returns a function that measures the cluster, and then stops it */
export async function fillCluster(
  folder: string,
  variant: Variant,
  load: Load,
  window: Window,
): Promise<() => Promise<Cost>> {
  await using starting = new AsyncDisposableStack();
  // A re-announce is a TOUCH from a quarter of the interval until one and a half. The longest window must fit in between.
  const intervalSeconds = Math.ceil((window.maxSeconds + SETUP_SECONDS) / 1.25);
  const args = [...variant.args, ...(load.reannounces > 0 ? ['--interval', `${intervalSeconds}`] : [])];
  const options = { launcher: variant.launcher, args, names: newClusterNames(), expect: NAMES.length };
  const instances = await Promise.all(
    NAMES.map((name) => Instance.start({ ...options, name, directory: join(folder, name) })),
  );
  for (const instance of instances) starting.defer(() => instance.stop('SIGKILL'));

  const { port } = await settled(instances);
  const fill = [port, load.peers, load.peers / PEERS_PER_CONTENT, FILL_IN_FLIGHT, 0, 0];
  // The peers announce again in the order of their arrival, but more slowly. So only the first one's age matters.
  const aged = load.reannounces > 0 && delay((intervalSeconds / 4 + 3) * 1000, undefined, { ref: false });
  await promisify(execFile)(compileArrivals(), fill.map(String));
  const peers = (await readMetrics((await settled(instances)).port))('peers');
  if (peers !== load.peers) throw new Error(`the tracker has ${peers} of ${load.peers} peers`);
  await Promise.all(instances.map(waitForTables));
  await waitFor('a checkpoint', () => NAMES.every((name) => isCheckpointed(join(folder, name, 'tracker.db'))));

  const running = starting.move();
  return async () => {
    await using _instances = running;
    await aged;
    return await measure(folder, instances, load, window);
  };
}

async function measure(folder: string, all: readonly Instance[], load: Load, window: Window): Promise<Cost> {
  const master = await settled(all);
  const ordered = [master, ...all.filter((instance) => instance !== master)];
  if (load.rate === 0) {
    return { instances: await Promise.all(ordered.map(({ pid }) => measureUsage(pid, window))), rate: 0 };
  }

  const before = await readMetrics(master.port);
  let output = '';
  const args = [master.port, load.peers, load.peers / PEERS_PER_CONTENT, load.rate, load.reannounces].map(String);
  const generator = await startProgram([compileChanges(), ...args], async (child) => {
    child.stdout!.on('data', (chunk) => {
      output += chunk;
    });
  });
  const usages = ordered.map((instance) =>
    measureInstance(instance, join(folder, instance.name, 'tracker.db'), window),
  );
  const instances = await Promise.all(usages).finally(() => generator.stop());
  const replies: Replies = JSON.parse(output);
  const after = await readMetrics(master.port);
  return {
    instances,
    rate: (load.rate * replies.answered) / replies.sent,
    latency: { medianMs: replies.medianMs, p99Ms: replies.p99Ms },
    problems: [...problemsOf(replies, (name) => after(name) - before(name))],
  };
}

/** @param growthOf a metric of the master, during the load */
function* problemsOf({ sent, answered, reannounced }: Replies, growthOf: (name: string) => number): Generator<string> {
  if (answered < sent) yield `${sent - answered} of ${sent} announces went unanswered`;
  if (growthOf('term') !== 0) yield 'there was an election';
  if (growthOf('peers_expired_total') !== 0) yield 'peers expired';
  const changes = growthOf('announces_logged_total');
  if (!(changes >= answered - reannounced)) yield `only ${changes} of ${sent - reannounced} changes were logged`;
  const touches = growthOf('touches_logged_total');
  if (!(touches >= reannounced * LEAST_TOUCH_SHARE))
    yield `only ${touches} of ${reannounced} re-announces were a TOUCH`;
}
