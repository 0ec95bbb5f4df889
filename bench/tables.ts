/** npm run bench:tables: how many changes the SQLite tables of a large tracker sustain, and what they cost. See METHOD.md. */
import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { describeMachine, machineLine } from './machine.ts';
import { names, positive, runBenchmark } from './options.ts';
import { aligned, format } from './table.ts';
import { Population } from './tables/population.ts';
import { fillTables, type Load, runTrial } from './tables/trial.ts';
import { type Verdict, verdictLines, verdictOf } from './target.ts';

const LOADS = {
  backlog: { text: 'a backlog of changes', kind: 'changes', hasReader: true },
  signs: { text: 'a backlog of signs of life', kind: 'signsOfLife', hasReader: true },
  rush: { text: 'a rush of changes', kind: 'changes', hasReader: false },
  busy: { text: '25,000 changes a second', kind: 'changes', hasReader: true, rate: 25_000 },
  calm: { text: '5,000 changes a second', kind: 'changes', hasReader: true, rate: 5_000 },
} as const satisfies Record<string, Load & { text: string; kind: keyof Population }>;
const ALL = Object.keys(LOADS) as (keyof typeof LOADS)[];

const USAGE = `usage: npm run bench:tables -- [options]
  --loads LIST    among ${ALL.join(', ')} (default: all)
  --peers N       in a quarter as many contents (default: 2000000)
  --changes N     of a backlog or a rush (default: 1000000)
  --seconds N     of the loads with a fixed rate (default: 30)
  --keep FOLDER   keep the filled tables here, and use them again`;

const PEERS_PER_CONTENT = 4;
const TARGET = { text: 'changes a second that the tables sustain', bound: 30_000, atLeast: true };

await runBenchmark(async () => {
  const { values } = parseArgs({
    options: {
      loads: { type: 'string', default: ALL.join() },
      peers: { type: 'string', default: '2000000' },
      changes: { type: 'string', default: '1000000' },
      seconds: { type: 'string', default: '30' },
      keep: { type: 'string' },
      help: { type: 'boolean' },
    },
  });
  if (values.help) {
    console.log(USAGE);
    return 0;
  }
  const loads = names('--loads', values.loads, ALL);
  const [peers, changes, seconds] = (['peers', 'changes', 'seconds'] as const).map((name) =>
    positive(`--${name}`, values[name]),
  );
  const populate = () => new Population(peers, Math.ceil(peers / PEERS_PER_CONTENT));
  console.log(`${machineLine(describeMachine())}; ${format(peers, 0)} peers`);

  using cleanup = new DisposableStack();
  const scratch = mkdtempSync(join(tmpdir(), 'swarmkeeper-tables-'));
  cleanup.defer(() => rmSync(scratch, { recursive: true, force: true }));
  if (values.keep !== undefined) mkdirSync(values.keep, { recursive: true });
  const filled = join(values.keep ?? scratch, `${peers}-peers.db`);
  if (!existsSync(filled)) fillTables(filled, populate().arrivals());

  const rows = [['', 'changes/s', 'CPU µs/change', 'bytes written/change', 'last wait, s']];
  const verdicts: Verdict[] = [];
  for (const name of loads) {
    const load = LOADS[name];
    const count = 'rate' in load ? load.rate * seconds : changes;
    const result = await runTrial(filled, join(scratch, name), populate()[load.kind](count), load);
    rows.push([
      load.text,
      'rate' in load ? '' : format(count / result.seconds, 0),
      format((result.processorSeconds * 1e6) / count, 1),
      format(result.writtenBytes / count, 0),
      'rate' in load ? format(result.waitSeconds, 1) : '',
    ]);
    if (name === 'backlog') verdicts.push(verdictOf(TARGET, count / result.seconds));
  }
  console.log([...aligned(rows, 1), '', ...verdictLines(verdicts)].join('\n'));
  return 0;
});
