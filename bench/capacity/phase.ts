/** Measures one phase of the clients at a large instance, with the write of the tables that follows it. */
import { renewalProblems, renewalsOf, replyProblems } from '../clients/checks.ts';
import type { Tally } from '../clients/clients.ts';
import type { CountedDisk } from '../counted-disk.ts';
import { processSeconds } from '../cpu-use.ts';
import { MIB, memoryBytes, watchMemory } from '../memory-use.ts';
import { readMetrics } from '../metrics.ts';
import { whileRunning } from '../program.ts';
import { writeTables } from '../write-tables.ts';
import type { LargeInstance } from './instance.ts';

export interface PhaseUsage extends Tally {
  /** From the last answer until the tables had all changes. */
  readonly lagSeconds: number;
  readonly cpuSeconds: number;
  readonly writtenBytes: number;
  /** The part of them that followed the last answer. */
  readonly finalWriteBytes: number;
  /** Private memory. */
  readonly peakBytes: number;
  readonly steadyBytes: number;
  readonly finalBytes: number;
  /** Announces that were dropped because the tracker was full, or its tables lagged. */
  readonly refused: number;
  /** Those dropped because too many waited for the log, or they were late. */
  readonly dropped: number;
  readonly renewals: number;
  readonly loggedRenewals: number;
  readonly batches: number;
  readonly problems: readonly string[];
}

const PROGRESS_MS = 60_000;

export async function measurePhase(
  instance: LargeInstance,
  disk: CountedDisk,
  phase: () => Promise<Tally>,
): Promise<PhaseUsage> {
  const { pid, port } = instance;
  const before = await readMetrics(port);
  const bytesBefore = disk.writtenBytes();
  const cpuBefore = processSeconds(pid);
  using memory = watchMemory(pid);
  using _progress = setInterval(() => printProgress(instance).catch(console.error), PROGRESS_MS);
  const tally = await whileRunning(instance, phase());
  const answeredAtMs = performance.now();
  const steadyBytes = memory.steadyBytes();
  const bytesAtEnd = disk.writtenBytes();
  await whileRunning(instance, writeTables(instance));
  const lagSeconds = (performance.now() - answeredAtMs) / 1000;

  const after = await readMetrics(port);
  const growthOf = (name: string): number => after(name) - before(name);
  const problems = [...replyProblems(tally), ...renewalProblems(tally, before, after)];
  if (after('peers') !== tally.peers) problems.push(`the tracker has ${after('peers')} of ${tally.peers} peers`);
  return {
    ...tally,
    lagSeconds,
    cpuSeconds: processSeconds(pid) - cpuBefore,
    writtenBytes: disk.writtenBytes() - bytesBefore,
    finalWriteBytes: disk.writtenBytes() - bytesAtEnd,
    peakBytes: memory.peakBytes(),
    steadyBytes,
    finalBytes: memoryBytes(pid, 'private'),
    refused: growthOf('refused_while_full_total'),
    dropped: growthOf('announces_dropped_total') + growthOf('announces_late_total'),
    renewals: renewalsOf(after) - renewalsOf(before),
    loggedRenewals: growthOf('touches_logged_total'),
    batches: growthOf('batches_proposed_total'),
    problems,
  };
}

async function printProgress({ pid, port }: LargeInstance): Promise<void> {
  const metrics = await readMetrics(port);
  const state = `${metrics('peers')} peers, ${renewalsOf(metrics)} renewals, ${metrics('refused_while_full_total')} refused`;
  console.error(`${state}, ${Math.round(memoryBytes(pid, 'private') / MIB)} MiB`);
}
