import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { runBenchmark } from './runner/benchmark.ts';
import { scratchFolder } from './runner/folders.ts';
import { sources } from './runner/install.ts';
import { namesOf, option, optional, PATH, POSITIVE, POSITIVE_COUNT, selection } from './runner/options.ts';
import { format } from './table.ts';
import { Population } from './tables/population.ts';
import { fillTables, type Load, runTrial } from './tables/trial.ts';

const LOADS = {
  backlog: { text: 'a backlog of changes', kind: 'changes' },
  signs: { text: 'a backlog of signs of life', kind: 'signsOfLife' },
  busy: { text: '25,000 changes per second', kind: 'changes', rate: 25_000 },
  calm: { text: '5,000 changes per second', kind: 'changes', rate: 5_000 },
} as const satisfies Record<string, Load & { text: string; kind: keyof Population }>;

const PEERS_PER_CONTENT = 4;

await runBenchmark({
  description: 'Measures how many changes the SQLite tables of a large tracker sustain, and what they cost.',
  options: {
    loads: selection(namesOf(LOADS), 'the loads'),
    peers: option(POSITIVE_COUNT, 2_000_000, 'in a quarter as many contents'),
    changes: option(POSITIVE_COUNT, 1_000_000, 'of a backlog'),
    seconds: option(POSITIVE, 30, 'of the loads with a fixed rate'),
    keep: optional(PATH, 'keep the filled tables in this folder, and use them again'),
  },
  subject: sources,
  async run({ loads, peers, changes, seconds, keep }, report) {
    const populate = () => new Population(peers, Math.ceil(peers / PEERS_PER_CONTENT));
    report.lines(`${format(peers, 0)} peers`);
    const scratch = scratchFolder();
    if (keep !== undefined) mkdirSync(keep, { recursive: true });
    const filled = join(keep ?? scratch, `${peers}-peers.db`);
    if (!existsSync(filled)) fillTables(filled, populate().arrivals());

    const rows = [['', 'changes/s', 'CPU µs/change', 'bytes written/change', 'last wait, s']];
    for (const name of loads) {
      const load = LOADS[name];
      const count = 'rate' in load ? load.rate * seconds : changes;
      const result = await runTrial(filled, join(scratch, name), populate()[load.kind](count), load as Load);
      rows.push([
        load.text,
        'rate' in load ? '' : format(count / result.seconds, 0),
        format((result.processorSeconds * 1e6) / count, 1),
        format(result.writtenBytes / count, 0),
        'rate' in load ? format(result.waitSeconds, 1) : '',
      ]);
      if (name === 'backlog')
        report.atLeast('changes per second that the tables sustain', 30_000, count / result.seconds);
    }
    report.table(rows);
  },
});
