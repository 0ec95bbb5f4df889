/**
 * Estimates the bytes per day at the natural rate. Scaling the load by its announces is not enough: it shares each sync among more
 * changes than the natural load does. So a short window at the natural rate adds the cost of the syncs.
 */
import { renewalAgeSeconds, replyProblems } from '../clients/checks.ts';
import { DEFAULT_INTERVAL_SECONDS, naturalRate, SECONDS_PER_DAY } from '../clients/natural-rate.ts';
import { whileRunning } from '../program.ts';
import { writeTables } from '../write-tables.ts';
import type { LargeInstance } from './instance.ts';
import type { PhaseUsage } from './phase.ts';
import { printRows } from './rows.ts';
import type { Setting } from './setting.ts';

const LONGEST_WINDOW_SECONDS = 30;
const INTERVALS_PER_DAY = SECONDS_PER_DAY / DEFAULT_INTERVAL_SECONDS;

export async function estimateDay(instance: LargeInstance, setting: Setting, load: PhaseUsage): Promise<void> {
  const { population, report } = setting;
  const scaled = (load.writtenBytes / load.announces) * population.peers * INTERVALS_PER_DAY;
  // A fast load can put the changes of several intervals into one write of the tables.
  const tablesAtLeast = load.finalWriteBytes * INTERVALS_PER_DAY;
  const log = (await naturalBytesPerSecond(instance, setting)) * SECONDS_PER_DAY;
  printRows('per day', report, [
    ['(a) the load, scaled to 48 announces per peer, GB', scaled / 1e9, 1],
    ['(b) its last write of the tables, 48 times, GB', tablesAtLeast / 1e9, 1],
    ['(c) the log, from a short window at the natural rate, GB', log / 1e9, 1],
    ['estimate: the larger of (a) and (b), plus (c), GB', (Math.max(scaled, tablesAtLeast) + log) / 1e9, 1],
  ]);
}

async function naturalBytesPerSecond(instance: LargeInstance, setting: Setting): Promise<number> {
  const { population, clients, disk, intervalSeconds, report } = setting;
  const perSecond = naturalRate(population.peers);
  // Most peers get no turn, and must not expire meanwhile.
  const seconds = Math.min(LONGEST_WINDOW_SECONDS, intervalSeconds / 4);
  const minAgeSeconds = renewalAgeSeconds(intervalSeconds);
  const before = disk.writtenBytes();
  const tally = await whileRunning(instance, clients.announce({ seconds, perSecond, minAgeSeconds }));
  const bytes = disk.writtenBytes() - before;
  for (const problem of replyProblems(tally, perSecond)) report.wrong(`the natural rate: ${problem}`);
  await whileRunning(instance, writeTables(instance));
  return bytes / tally.seconds;
}
