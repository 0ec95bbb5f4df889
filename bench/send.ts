/**
 * Measures how soon many machines receive a file after one line was typed: `swarmkeeper share FILE --to all`.
 * `npm run bench:send -- --help` explains the options, METHOD.md the figures.
 */
import { mkdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { useBuiltProgram } from '../test/harness/build-program.ts';
import { Crowd } from '../test/network/crowd/crowd.ts';
import { Room, type RoomMachine, verifyCopies } from '../test/network/crowd/room.ts';
import { noiseLines, programsRest, watchOthers } from './cpu-use.ts';
import { describeMachine, machineLine } from './machine.ts';
import { median } from './median.ts';
import { count, positive, runBenchmark } from './options.ts';
import { aligned, format } from './table.ts';
import { verdictLines, verdictOf } from './target.ts';

const MIB = 2 ** 20;
const DEADLINE_MS = 300_000;
/** A machine that has received this much has a part of the file, because the messages before that are shorter. */
const FIRST_BYTES = 128 * 1024;
const POLL_MS = 5;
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

interface Sent {
  /** For each machine: seconds from the start of the command until FIRST_BYTES have arrived. */
  readonly firstS: readonly number[];
  /** For each machine: seconds from the start of the command until it reported that it has the whole file. */
  readonly wholeS: readonly number[];
  /** Bytes that the sending machine sent, with all headers, relative to the file. */
  readonly senderCopies: number;
}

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

async function measure({ machines, mib, mbits, rounds, data }: ReturnType<typeof parse>): Promise<Sent[]> {
  mkdirSync(data, { recursive: true });
  await using room = new Room({ receivers: machines, mbits, parent: data });
  const crowd = new Crowd(room, { deadlineMs: DEADLINE_MS });
  await crowd.start();
  const sent: Sent[] = [];
  for (let round = 1; round <= rounds; round++) {
    const times = await sendFile(room, crowd, mib * MIB);
    const firstS = format(Math.max(...times.firstS), 2);
    const wholeS = format(Math.max(...times.wholeS), 2);
    console.error(`round ${round} of ${rounds}: first data after ${firstS} s, whole file after ${wholeS} s`);
    sent.push(times);
  }
  return sent;
}

async function sendFile(room: Room, crowd: Crowd, bytes: number): Promise<Sent> {
  const { lan, sender, receivers } = room;
  const file = room.newFile(bytes);
  await programsRest();
  const receivedBefore = lan.receivedBytes();
  const sentBefore = lan.sentBytes().get(sender)!;
  const beganMs = performance.now();
  const firstS = new Map<RoomMachine, number>();
  using polling: NodeJS.Timeout = setInterval(() => {
    const received = lan.receivedBytes();
    for (const machine of receivers) {
      const hasData = received.get(machine)! - receivedBefore.get(machine)! >= FIRST_BYTES;
      if (hasData && !firstS.has(machine)) firstS.set(machine, (performance.now() - beganMs) / 1000);
    }
    if (firstS.size === receivers.length) clearInterval(polling);
  }, POLL_MS);
  const arrivals = await crowd.handOut('share', file, { to: 'all' });
  verifyCopies(file, arrivals);
  return {
    firstS: receivers.map((machine) => firstS.get(machine) ?? Number.POSITIVE_INFINITY),
    wholeS: arrivals.map(({ atMs }) => (atMs - beganMs) / 1000),
    senderCopies: (lan.sentBytes().get(sender)! - sentBefore) / bytes,
  };
}

async function main(): Promise<number> {
  const options = parse();
  if (options.help) {
    console.log(HELP);
    return 0;
  }
  await useBuiltProgram();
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
