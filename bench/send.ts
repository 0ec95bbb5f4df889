/**
 * Measures how soon many machines receive a file after one line was typed: `swarmkeeper share FILE --to all`.
 * `npm run bench:send -- --help` explains the options, METHOD.md the figures.
 */
import { mkdirSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { noiseLines, watchOthers } from './cpu-use.ts';
import { describeMachine, machineLine } from './machine.ts';
import { median } from './median.ts';
import { count, positive, runBenchmark } from './options.ts';
import { Lan } from './swarm/lan.ts';
import { type Sent, WaitingMachines } from './swarm/sending.ts';
import { aligned, format } from './table.ts';
import { verdictLines, verdictOf } from './target.ts';
import { makeRandomFile } from './transfer/content.ts';

const MIB = 2 ** 20;
const PATIENCE_S = 300;
/** Seconds until the last machine receives its first data. */
const FIRST_S = 1;
/** Copies that may leave the sending machine, with all headers. */
const COPIES = 1.5;

const HELP = `usage: npm run bench:send -- [options]

  --machines N     machines on which a peer runs (default 30)
  --mib N          size of each file in MiB (default 60)
  --mbits N        bandwidth of each link, in each direction (default 1000)
  --rounds N       files to send, one after another (default 5)
  --data DIR       where all files are (default bench/build)
  --json           one JSON object instead of the table`;

function parse() {
  const { values } = parseArgs({
    options: {
      machines: { type: 'string', default: '30' },
      mib: { type: 'string', default: '60' },
      mbits: { type: 'string', default: '1000' },
      rounds: { type: 'string', default: '5' },
      data: { type: 'string', default: join(import.meta.dirname, 'build') },
      json: { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
    },
  });
  return {
    ...values,
    machines: count('--machines', values.machines),
    mib: positive('--mib', values.mib),
    mbits: positive('--mbits', values.mbits),
    rounds: count('--rounds', values.rounds),
    data: resolve(values.data),
  };
}

async function measure({ machines: receiving, mib, mbits, rounds, data }: ReturnType<typeof parse>): Promise<Sent[]> {
  const directory = join(data, `send-${process.pid}`);
  const lan = new Lan();
  const [sender, ...machines] = Array.from({ length: 1 + receiving }, () => lan.add(mbits));
  mkdirSync(directory, { recursive: true });
  try {
    const waiting = await WaitingMachines.start(join(directory, 'machines'), lan, machines);
    try {
      const sent: Sent[] = [];
      for (let round = 1; round <= rounds; round++) {
        const file = join(directory, `file-${round}`);
        makeRandomFile(file, mib * MIB);
        const times = await waiting.send(sender!, file, PATIENCE_S);
        const [firstS, wholeS] = [times.firstS, times.wholeS].map((each) => format(Math.max(...each), 2));
        console.error(`round ${round} of ${rounds}: first data after ${firstS} s, whole file after ${wholeS} s`);
        sent.push(times);
      }
      return sent;
    } finally {
      await waiting.stop();
    }
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

async function main(): Promise<number> {
  const options = parse();
  if (options.help) {
    console.log(HELP);
    return 0;
  }
  const others = watchOthers();
  const rounds = await measure(options);
  const lastS = rounds.map(({ firstS }) => Math.max(...firstS));
  if (options.json) {
    console.log(JSON.stringify({ machine: describeMachine(), rounds, others: others() }));
  } else {
    const { machines, mib, mbits } = options;
    const copies = rounds.map(({ senderCopies }) => senderCopies);
    const row = (text: string, times: readonly number[]) => [
      text,
      ...[median(times), Math.max(...times)].map((seconds) => format(seconds, 2)),
    ];
    const lines = [
      machineLine(describeMachine()),
      `${machines} machines, ${mib} MiB, ${mbits} Mbit/s, ${rounds.length} ${rounds.length === 1 ? 'round' : 'rounds'}; seconds since the command was typed`,
      '',
      ...aligned(
        [
          ['', 'median', 'worst'],
          row(
            'first data at the first machine',
            rounds.map(({ firstS }) => Math.min(...firstS)),
          ),
          row('first data at the last machine', lastS),
          row(
            'whole file at the last machine',
            rounds.map(({ wholeS }) => Math.max(...wholeS)),
          ),
          row('copies that the sender sent', copies),
        ],
        1,
      ),
      '',
      ...verdictLines([
        verdictOf({ text: 'first data at the last machine, s', bound: FIRST_S, atLeast: false }, median(lastS)),
        verdictOf({ text: 'copies that the sender sent', bound: COPIES, atLeast: false }, median(copies)),
      ]),
      ...noiseLines(others()),
    ];
    console.log(lines.join('\n'));
  }
  return lastS.every(Number.isFinite) ? 0 : 1;
}

await runBenchmark(main);
