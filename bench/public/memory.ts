/** Compares the peak memory per peer, while the peers arrive and announce again. */
import type { Pace } from '../clients/clients.ts';
import { emptyBytes, MIB, watchMemory } from '../memory-use.ts';
import type { Report } from '../runner/report.ts';
import { format } from '../table.ts';
import { intervalFor, type PacedLoad, paceOf } from './pace.ts';
import { type Entrant, labelOf, Trial } from './trial.ts';

interface Result extends Entrant {
  readonly emptyBytes: number;
  readonly peakBytes: number;
}

/** The goal applies to this many peers. */
export const GOAL_PEERS = 1_000_000;

export async function compareMemory(entrants: readonly Entrant[], load: PacedLoad, report: Report): Promise<void> {
  const { peers } = load.population;
  const results: Result[] = [];
  for (const entrant of entrants) results.push(await measure(entrant, load, report));
  const bytesPerPeer = (result: Result): number => (result.peakBytes - result.emptyBytes) / peers;
  const rows = [[`memory, ${format(peers, 0)} peers`, 'empty MiB', 'peak MiB', 'bytes/peer', 'ours / theirs']];
  for (const result of results) {
    const ours = results.find(({ name, threads }) => name === 'swarmkeeper' && threads === result.threads);
    const ratio = ours && ours !== result ? bytesPerPeer(ours) / bytesPerPeer(result) : undefined;
    const figures = [result.emptyBytes / MIB, result.peakBytes / MIB, bytesPerPeer(result)];
    rows.push([labelOf(result), ...figures.map((figure) => format(figure, 0)), ratio ? format(ratio, 2) : '']);
    if (result.name === 'opentracker' && peers === GOAL_PEERS) {
      report.atMost(`x${result.threads}, peak memory per peer / opentracker`, 2.5, ratio);
    }
  }
  report.table(rows);
}

async function measure(entrant: Entrant, load: PacedLoad, report: Report): Promise<Result> {
  await using trial = await Trial.start(entrant, { ...load, intervalSeconds: intervalFor(load) }, report);
  const { server, clients, minAgeSeconds } = trial;
  // The rivals have no backlog, so the rate does not change their memory.
  const pace: Pace = trial.isOurs ? { ...paceOf(load.rate), minAgeSeconds } : {};
  const empty = await emptyBytes(server.pid);
  using memory = watchMemory(server.pid);
  await trial.measure('memory, fill', () => clients.fill(pace));
  await trial.measure('memory', () => clients.pass(pace));
  const peakBytes = memory.peakBytes();
  await trial.checkSwarms();
  return { ...entrant, emptyBytes: empty, peakBytes };
}
