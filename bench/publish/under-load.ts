/** Measures what the clients of a public tracker notice while torrents are published, and while a crowd fetches one. */
import { replyProblems } from '../clients/checks.ts';
import { Clients, populationOf, type Tally } from '../clients/clients.ts';
import { newClusterNames, settled } from '../instances.ts';
import { median } from '../median.ts';
import { readMetrics } from '../metrics.ts';
import { intervalFor, paceOf } from '../public/pace.ts';
import type { Report } from '../runner/report.ts';
import { format } from '../table.ts';
import { type Catalogue, Publisher } from './publisher.ts';
import { visit } from './visitors.ts';

interface Options extends Catalogue {
  readonly instances: number;
  readonly peers: number;
  readonly rate: number;
}

const PHASE_SECONDS = 10;
const PHASES = 3;

export async function measureUnderLoad(options: Options, report: Report): Promise<void> {
  const { instances: expect, rate } = options;
  const population = populationOf(options.peers);
  const names = newClusterNames();
  const args = ['--interval', `${intervalFor({ population, rate })}`];
  const starts = Array.from({ length: expect }, (_, i) => Publisher.start({ name: `${i + 1}`, names, expect, args }));
  const publishers = await Promise.all(starts);
  const instances = publishers.map(({ instance }) => instance);
  try {
    const master = await settled(instances);
    const publisher = publishers[instances.indexOf(master)];
    using clients = new Clients(master.port, population);
    await clients.fill();
    const phase = () => clients.announce({ ...paceOf(rate), seconds: PHASE_SECONDS });
    const during = async (work: Promise<unknown>): Promise<Tally[]> => {
      let isOver = false;
      const ended = Promise.allSettled([work]).then(() => {
        isOver = true;
      });
      const tallies: Tally[] = [];
      while (!isOver) tallies.push(await phase());
      await Promise.all([ended, work]);
      return tallies;
    };
    await phase();
    const term = (await readMetrics(master.port))('term');
    const alone: Tally[] = [];
    while (alone.length < PHASES) alone.push(await phase());
    const publishing = await during(publisher.fill(options));
    const crowd = await during(visit(master.port, publisher.sha1s.slice(-1), PHASES * PHASE_SECONDS - 1));
    const results = { alone, 'while publishing': publishing, 'with a crowd of visitors': crowd };
    describe(results, report);
    const elections = (await readMetrics(master.port))('term') - term;
    report.atMost('elections', 0, elections);
  } finally {
    await Promise.all(instances.map((instance) => instance.stop('SIGKILL')));
  }
}

function describe(results: Record<string, Tally[]>, report: Report): void {
  const p99Of = (tallies: Tally[]) => median(tallies.map(({ p99ChangeMs }) => p99ChangeMs));
  const rows = [['latency of changes, ms', 'seconds', 'median', 'p99', 'worst p99', 'p99 / alone', 'repeated']];
  for (const [what, tallies] of Object.entries(results)) {
    const ratio = p99Of(tallies) / p99Of(results.alone);
    const repeated = tallies.reduce((sum, tally) => sum + tally.repeated, 0);
    rows.push([
      what,
      format(tallies.length * PHASE_SECONDS, 0),
      format(median(tallies.map(({ medianChangeMs }) => medianChangeMs)), 1),
      format(p99Of(tallies), 1),
      format(Math.max(...tallies.map(({ p99ChangeMs }) => p99ChangeMs)), 1),
      format(ratio, 2),
      format(repeated, 0),
    ]);
    for (const problem of tallies.flatMap((tally) => replyProblems(tally))) report.wrong(`${what}: ${problem}`);
    if (tallies === results.alone) continue;
    report.atMost(`${what}, p99 of changes / alone`, 2, ratio);
    report.atMost(`${what}, announces that a client had to repeat`, 0, repeated);
  }
  report.table(rows);
}
