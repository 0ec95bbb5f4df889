/** What a large tracker costs: memory, bytes written to disk, a restart, and pauses while its table grows. See METHOD.md. */
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { type Arrivals, type Filling, fill, restart, type Usage } from './capacity/instance.ts';
import { fillTable } from './capacity/memory.ts';
import { describeMachine, machineLine } from './machine.ts';
import { names, positive, runBenchmark, UsageError } from './options.ts';
import { aligned, format } from './table.ts';
import { type Verdict, verdictLines, verdictOf } from './target.ts';

const USAGE = `usage: npm run bench:capacity -- [options]

  --contents N   contents that arrive (2000000)
  --peers N      their peers (as many as contents)
  --named        each content has a name and a seeder, as with \`share\`
  --users N      the tracker is private, and the peers are clients of this many users
  --in-flight N  announces in flight (200)
  --steps LIST   of table (in memory, without an instance), fill and restart (all)
  --data FOLDER  keep the data here; \`--steps restart\` can use it again`;

const STEPS = ['table', 'fill', 'restart'] as const;
const MIB = 2 ** 20;
const GIB = 2 ** 30;
/** The targets for bytes written and for the restart apply to an open tracker with up to this many peers. */
const TARGET_PEERS = 2_000_000;

const rows: string[][] = [];
const verdicts: Verdict[] = [];
const wrong: string[] = [];

await runBenchmark(async () => {
  const { values } = parseArgs({
    options: {
      contents: { type: 'string', default: `${TARGET_PEERS}` },
      peers: { type: 'string' },
      named: { type: 'boolean', default: false },
      users: { type: 'string' },
      'in-flight': { type: 'string', default: '200' },
      steps: { type: 'string', default: STEPS.join() },
      data: { type: 'string' },
      help: { type: 'boolean' },
    },
  });
  if (values.help) {
    console.log(USAGE);
    return 0;
  }
  const contents = positive('--contents', values.contents);
  const peers = positive('--peers', values.peers ?? values.contents);
  if (peers < contents) throw new UsageError('--peers: each content needs a peer');
  const users = values.users === undefined ? 0 : positive('--users', values.users);
  if (users > 0 && values.named) throw new UsageError('--named: the clients of users send no names');
  const arrivals = {
    peers,
    contents,
    users,
    named: values.named,
    inFlight: positive('--in-flight', values['in-flight']),
  };
  const steps = names('--steps', values.steps, STEPS);
  const folder = values.data ?? mkdtempSync(join(tmpdir(), 'swarmkeeper-capacity-'));
  if (steps.includes('fill') && existsSync(folder) && readdirSync(folder).length > 0) {
    throw new UsageError(`--data: ${folder} is not empty; choose another folder, or use --steps restart`);
  }
  console.log(machineLine(describeMachine()));
  try {
    const filled = steps.includes('fill') ? await measureFilling(folder, arrivals) : undefined;
    if (steps.includes('restart')) await measureRestart(folder, arrivals, filled);
    if (steps.includes('table')) await measureTable(arrivals);
  } finally {
    if (values.data === undefined) rmSync(folder, { recursive: true, force: true });
    console.log([...aligned(rows, 1), '', ...verdictLines(verdicts), ...wrong].join('\n'));
  }
  return wrong.length > 0 ? 1 : 0;
});

async function measureFilling(folder: string, arrivals: Arrivals): Promise<Filling> {
  const filled = await fill(folder, arrivals);
  check('fill', filled, arrivals);
  row('fill: new peers a second', arrivals.peers / filled.seconds);
  row('fill: announces that had to be repeated', filled.repeated);
  row('fill: longest wait for a connect, ms (needs an idle machine)', filled.longestWaitMs);
  row('fill: the tables were complete after another, s', filled.lagSeconds, 1);
  row('fill: processor seconds', filled.processorSeconds, 1);
  row('fill: memory before, MiB', filled.residentBefore / MIB);
  row('fill: peak memory, MiB', filled.peakBytes / MIB);
  row('fill: memory afterwards, MiB', filled.residentBytes / MIB);
  row('fill: written to disk, MB', filled.writtenBytes / 1e6);
  row('fill: data folder, MB', filled.folderBytes / 1e6);
  atMost('peak memory of the instance, GiB', 4, filled.peakBytes / GIB);
  if (hasTargets(arrivals)) atMost('bytes written / folder', 5, filled.writtenBytes / filled.folderBytes);
  return filled;
}

async function measureRestart(folder: string, arrivals: Arrivals, filled: Filling | undefined): Promise<void> {
  const restarted = await restart(folder);
  check('restart', restarted, arrivals);
  if (filled && filled.stateHash !== restarted.stateHash) wrong.push('WRONG  restart: the state hash has changed');
  row('restart: answers after, s', restarted.seconds, 1);
  row('restart: processor seconds', restarted.processorSeconds, 1);
  row('restart: peak memory, MiB', restarted.peakBytes / MIB);
  row('restart: memory afterwards, MiB', restarted.residentBytes / MIB);
  if (hasTargets(arrivals)) atMost('restart, processor seconds', 10, restarted.processorSeconds);
  if (filled && arrivals.users > 0) {
    const mib = (restarted.residentBytes - filled.residentBefore) / MIB;
    atMost('restart: memory for a million present clients, MiB', 200, (mib * 1e6) / arrivals.peers);
  }
}

async function measureTable(arrivals: Arrivals): Promise<void> {
  const table = await fillTable(arrivals.peers, arrivals.contents);
  check('table', table, arrivals);
  row('table: processor seconds', table.processorSeconds, 1);
  row('table: peak memory, MiB', table.peakBytes / MIB);
  row('table: longest batch, processor ms', table.longestBatchMs);
  atMost('longest pause while the table grows, ms', 50, table.longestBatchMs);
}

function hasTargets({ peers, users }: Arrivals): boolean {
  return users === 0 && peers <= TARGET_PEERS;
}

function check(step: string, found: Pick<Usage, 'peers' | 'contents'>, { peers, contents }: Arrivals): void {
  if (found.peers === peers && found.contents === contents) return;
  wrong.push(`WRONG  ${step}: ${found.peers} peers in ${found.contents} contents, not ${peers} in ${contents}`);
}

function row(text: string, value: number, digits = 0): void {
  rows.push([text, format(value, digits)]);
}

function atMost(text: string, bound: number, value: number): void {
  verdicts.push(verdictOf({ text, bound, atLeast: false }, value));
}
