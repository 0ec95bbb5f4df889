import { existsSync, readdirSync } from 'node:fs';
import { type Arrivals, type Filling, fill, restart, type Usage } from './capacity/instance.ts';
import { fillTable } from './capacity/memory.ts';
import { MIB } from './memory-use.ts';
import { runBenchmark } from './runner/benchmark.ts';
import { scratchFolder } from './runner/folders.ts';
import { installCheckout, sources } from './runner/install.ts';
import { flag, option, optional, PATH, POSITIVE_COUNT, selection, UsageError } from './runner/options.ts';
import type { Report } from './runner/report.ts';
import { format } from './table.ts';

const STEPS = ['table', 'fill', 'restart'] as const;
const GIB = 2 ** 30;
/** The targets for bytes written and for the restart apply to an open tracker with up to this many peers. */
const TARGET_PEERS = 2_000_000;

await runBenchmark({
  description:
    'Measures what a large tracker costs: memory, bytes written to disk, a restart, and pauses while its table grows.',
  options: {
    contents: option(POSITIVE_COUNT, TARGET_PEERS, 'contents that arrive'),
    peers: optional(POSITIVE_COUNT, 'their peers (default as many as contents)'),
    named: flag('each content has a name and a seeder, as with `share`'),
    users: optional(POSITIVE_COUNT, 'the tracker is private, and the peers are clients of this many users'),
    inFlight: option(POSITIVE_COUNT, 200, 'announces in flight'),
    steps: selection(STEPS, 'the first runs in memory, without an instance'),
    data: optional(PATH, 'keep the data here; `--steps restart` can use it again'),
  },
  check({ contents, peers = contents, users, named, steps, data }) {
    if (peers < contents) throw new UsageError('--peers: each content needs a peer');
    if (users !== undefined && named) throw new UsageError('--named: the clients of users send no names');
    if (steps.includes('fill') && data !== undefined && existsSync(data) && readdirSync(data).length > 0) {
      throw new UsageError(`--data: ${data} is not empty; choose another folder, or use --steps restart`);
    }
  },
  subject: ({ steps }) => (steps.every((step) => step === 'table') ? sources() : installCheckout()),
  async run({ contents, peers = contents, users = 0, named, inFlight, steps, data = scratchFolder() }, report) {
    const arrivals = { peers, contents, users, named, inFlight };
    const filled = steps.includes('fill') ? await measureFilling(report, data, arrivals) : undefined;
    if (steps.includes('restart')) await measureRestart(report, data, arrivals, filled);
    if (steps.includes('table')) await measureTable(report, arrivals);
  },
});

async function measureFilling(report: Report, folder: string, arrivals: Arrivals): Promise<Filling> {
  const filled = await fill(folder, arrivals);
  check(report, 'fill', filled, arrivals);
  report.table([
    row('fill: new peers per second', arrivals.peers / filled.seconds),
    row('fill: announces that had to be repeated', filled.repeated),
    row('fill: longest wait for a connect, ms (needs an idle machine)', filled.longestWaitMs),
    row('fill: the tables were complete after another, s', filled.lagSeconds, 1),
    row('fill: CPU seconds', filled.processorSeconds, 1),
    row('fill: private memory when empty, MiB', filled.emptyBytes / MIB),
    row('fill: peak resident memory, MiB', filled.peakBytes / MIB),
    row('fill: private memory afterwards, MiB', filled.privateBytes / MIB),
    row('fill: written to disk, MB', filled.writtenBytes / 1e6),
    row('fill: data folder, MB', filled.folderBytes / 1e6),
  ]);
  report.atMost('peak memory of the instance, GiB', 4, filled.peakBytes / GIB);
  if (hasTargets(arrivals)) report.atMost('bytes written / folder', 5, filled.writtenBytes / filled.folderBytes);
  return filled;
}

async function measureRestart(
  report: Report,
  folder: string,
  arrivals: Arrivals,
  filled: Filling | undefined,
): Promise<void> {
  const restarted = await restart(folder);
  check(report, 'restart', restarted, arrivals);
  if (filled && filled.stateHash !== restarted.stateHash) report.wrong('restart: the state hash has changed');
  report.table([
    row('restart: answers after, s', restarted.seconds, 1),
    row('restart: CPU seconds', restarted.processorSeconds, 1),
    row('restart: peak resident memory, MiB', restarted.peakBytes / MIB),
    row('restart: private memory afterwards, MiB', restarted.privateBytes / MIB),
  ]);
  if (hasTargets(arrivals)) report.atMost('restart, CPU seconds', 10, restarted.processorSeconds);
  if (filled && arrivals.users > 0) {
    const mib = (restarted.privateBytes - filled.emptyBytes) / MIB;
    report.atMost('restart: memory for a million present clients, MiB', 200, (mib * 1e6) / arrivals.peers);
  }
}

async function measureTable(report: Report, arrivals: Arrivals): Promise<void> {
  const table = await fillTable(arrivals.peers, arrivals.contents);
  check(report, 'table', table, arrivals);
  report.table([
    row('table: CPU seconds', table.processorSeconds, 1),
    row('table: peak resident memory, MiB', table.peakBytes / MIB),
    row('table: longest batch, CPU ms', table.longestBatchMs),
  ]);
  report.atMost('longest pause while the table grows, ms', 50, table.longestBatchMs);
}

function hasTargets({ peers, users }: Arrivals): boolean {
  return users === 0 && peers <= TARGET_PEERS;
}

function check(
  report: Report,
  step: string,
  found: Pick<Usage, 'peers' | 'contents'>,
  { peers, contents }: Arrivals,
): void {
  if (found.peers === peers && found.contents === contents) return;
  report.wrong(`${step}: ${found.peers} peers in ${found.contents} contents, not ${peers} in ${contents}`);
}

function row(text: string, value: number, digits = 0): string[] {
  return [text, format(value, digits)];
}
