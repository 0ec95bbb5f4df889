import { Crowd } from '../test/network/crowd/crowd.ts';
import { Room, type RoomMachine, verifyCopies } from '../test/network/crowd/room.ts';
import { programsRest } from './cpu-use.ts';
import { median } from './median.ts';
import { MIB } from './memory-use.ts';
import { DATA_OPTION, JSON_OPTION, runBenchmark } from './runner/benchmark.ts';
import { scratchFolder } from './runner/folders.ts';
import { option, POSITIVE, POSITIVE_COUNT } from './runner/options.ts';
import type { Report } from './runner/report.ts';
import { format } from './table.ts';

const DEADLINE_MS = 300_000;
/** A machine that has received this much has a part of the file, because the messages before that are shorter. */
const FIRST_BYTES = 128 * 1024;
const POLL_MS = 5;
/** Seconds until the last machine receives its first data. */
const FIRST_S = 1;
/** Copies that may leave the sending machine, with all headers. */
const COPIES = 1.5;

interface Sent {
  /** For each machine: seconds from the start of the command until FIRST_BYTES have arrived. */
  readonly firstS: readonly number[];
  /** For each machine: seconds from the start of the command until it reported that it has the whole file. */
  readonly wholeS: readonly number[];
  /** Bytes that the sending machine sent, with all headers, relative to the file. */
  readonly senderCopies: number;
}

await runBenchmark({
  description:
    'Measures how soon many machines receive a file after `swarmkeeper share FILE --to all` was typed. Needs root.',
  options: {
    machines: option(POSITIVE_COUNT, 30, 'machines on which a peer runs'),
    mib: option(POSITIVE, 60, 'size of each file'),
    mbits: option(POSITIVE, 1_000, 'bandwidth of each link, in each direction'),
    rounds: option(POSITIVE_COUNT, 5, 'files to send, one after another'),
    data: DATA_OPTION,
    json: JSON_OPTION,
  },
  async run({ machines, mib, mbits, rounds, data }, report, program) {
    report.lines(`${machines} machines, ${mib} MiB, ${mbits} Mbit/s; rounds: ${rounds}`);
    await using room = new Room({ receivers: machines, mbits, parent: scratchFolder(data) });
    const crowd = new Crowd(room, { program, deadlineMs: DEADLINE_MS });
    await crowd.start();
    const sent: Sent[] = [];
    for (let round = 1; round <= rounds; round++) {
      const times = await sendFile(room, crowd, mib * MIB);
      const firstS = format(Math.max(...times.firstS), 2);
      const wholeS = format(Math.max(...times.wholeS), 2);
      console.error(`round ${round} of ${rounds}: first data after ${firstS} s, whole file after ${wholeS} s`);
      sent.push(times);
    }
    reportRounds(report, sent);
  },
});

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

function reportRounds(report: Report, rounds: readonly Sent[]): void {
  const earliestS = rounds.map(({ firstS }) => Math.min(...firstS));
  const lastS = rounds.map(({ firstS }) => Math.max(...firstS));
  const wholeS = rounds.map((round) => Math.max(...round.wholeS));
  const copies = rounds.map(({ senderCopies }) => senderCopies);
  const row = (text: string, values: readonly number[]) => [
    text,
    format(median(values), 2),
    format(Math.max(...values), 2),
  ];
  report.results({ rounds });
  report.table([
    ['seconds since the command was typed', 'median', 'worst'],
    row('first data at the first machine', earliestS),
    row('first data at the last machine', lastS),
    row('whole file at the last machine', wholeS),
    row('copies that the sender sent', copies),
  ]);
  report.atMost('first data at the last machine, s', FIRST_S, median(lastS));
  report.atMost('copies that the sender sent', COPIES, median(copies));
  if (!lastS.every(Number.isFinite)) report.wrong('a machine was not seen to receive its first data');
}
