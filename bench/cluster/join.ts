/** A brand-new instance joins while the master answers as fast as it can. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Instance } from '../instances.ts';
import { runLoad, type Throughput } from '../load.ts';
import type { Cluster } from './cluster.ts';

/** How long the load runs before the new instance starts, and in total. */
const BEFORE_MS = 3_000;
const LOAD_SECONDS = 12;
const SLICE_MS = 100;
/** Each status request costs the master a millisecond, and its speed is what we measure. */
const POLL_MS = 100;
const CAUGHT_UP_DEADLINE_MS = 60_000;

export interface Join {
  /** From the start of the new instance's process until the master reports that it has the same log index and state hash. */
  seconds: number;
  /** From the start of its process until it listened. */
  listeningSeconds: number;
  /** Announces per second that the master answered before the new instance started, and while it caught up. */
  rateBefore: number;
  rateDuring: number;
  /** Announces per second in the worst slice while it caught up. */
  rateWorst: number;
  load: Throughput;
}

export class NotCaughtUpError extends Error {
  readonly code = 'BENCH_NOT_CAUGHT_UP';
}

/** @throws NotCaughtUpError when it takes longer than CAUGHT_UP_DEADLINE_MS */
export async function joinNewcomer({ population, newcomer }: Cluster, master: Instance): Promise<Join> {
  // Clients and the new instance stand for other machines, but share a core here. The load has priority, so that the master is
  // the limit, and it sleeps while it waits, so that the new instance gets some time as well.
  const options = { seconds: LOAD_SECONDS, sliceMs: SLICE_MS, sleep: true, goesFirst: true };
  const loading = runLoad('steady', master, population, options);
  await delay(BEFORE_MS);
  const startedNs = Number(process.hrtime.bigint());
  const secondsSince = () => (Number(process.hrtime.bigint()) - startedNs) / 1e9;
  const instance = await newcomer();
  try {
    const listeningSeconds = secondsSince();
    await untilCaughtUp(master, instance);
    const seconds = secondsSince();
    const load = await loading;
    const rate = ratesIn(load, startedNs);
    const during = rate(0, seconds);
    return {
      seconds,
      listeningSeconds,
      rateBefore: mean(rate(Number.NEGATIVE_INFINITY, 0)),
      rateDuring: mean(during),
      rateWorst: Math.min(...during),
      load,
    };
  } finally {
    await instance.stop('SIGKILL');
  }
}

async function untilCaughtUp(master: Instance, newcomer: Instance): Promise<void> {
  const deadline = performance.now() + CAUGHT_UP_DEADLINE_MS;
  while (performance.now() < deadline) {
    const view = await master.view();
    const own = view?.members.find(({ id }) => id === view.self);
    const other = view?.members.find(({ name }) => name === newcomer.name);
    if (own && other && own.appliedIndex === other.appliedIndex && own.stateHash === other.stateHash) return;
    await delay(POLL_MS);
  }
  throw new NotCaughtUpError(`the new instance had not caught up after ${CAUGHT_UP_DEADLINE_MS} ms`);
}

/** The rates of all slices within some seconds of a moment. */
function ratesIn({ slices = [], beganNs = 0 }: Throughput, momentNs: number) {
  const startsSeconds = slices.map((_, i) => (beganNs + i * SLICE_MS * 1e6 - momentNs) / 1e9);
  return (from: number, to: number): number[] =>
    slices
      .filter((_, i) => startsSeconds[i]! >= from && startsSeconds[i]! + SLICE_MS / 1000 <= to)
      .map((acknowledged) => (acknowledged * 1000) / SLICE_MS);
}

function mean(values: readonly number[]): number {
  return values.reduce((sum, one) => sum + one, 0) / values.length;
}
