import { ACCESS_POINT } from '../test/network/switch.ts';
import { MACHINES, WifiRoom } from '../test/network/wifi-room.ts';
import { median } from './median.ts';
import { runBenchmark } from './runner/benchmark.ts';
import { checkoutOr } from './runner/install.ts';
import { COUNT, oneOf, option, optional, PATH, selection } from './runner/options.ts';
import { format } from './table.ts';

const ROWS = [
  { name: 'get', title: 'get NAME', question: 'get' },
  { name: 'contents', title: 'contents', question: 'contents' },
  { name: 'machines', title: 'machines', question: 'machines' },
  { name: 'send', title: 'send --to all', question: 'send' },
  { name: 'share', title: 'share --to all --wait', question: 'share' },
  { name: 'copies', title: 'get NAME, publisher off', question: 'get' },
] as const;

type Question = (typeof ROWS)[number]['question'];

/** Returns the cells of a row, and whether all runs were right. */
async function measure(room: WifiRoom, question: Question, askers: readonly string[], runs: number) {
  const seconds: number[] = [];
  let [started, right] = [0, 0];
  const keepAsking = async (asker: string) => {
    while (started++ < runs) {
      const startedMs = performance.now();
      if (await room[question](asker).catch((error: Error) => console.error(error.message))) right++;
      seconds.push((performance.now() - startedMs) / 1_000);
    }
  };
  await Promise.all(askers.map(keepAsking));
  const times = [median(seconds), Math.min(...seconds), Math.max(...seconds)].map((each) => format(each, 2));
  return { cells: [`${right} of ${runs}`, ...times], isRight: right === runs };
}

await runBenchmark({
  description: `Counts how often commands are right behind an access point, and times them. Needs root, nftables and a C compiler.
All machines have firewalls. The access point holds multicast and broadcast for 300 ms in each direction, and loses a tenth.`,
  options: {
    wireless: option(oneOf(['all', 'none', 'others']), 'others', 'others are the machines with the newest version'),
    runs: option(COUNT, 100, 'runs of each command'),
    atOnce: option(COUNT, 3, 'machines that ask at the same time, at most 12'),
    only: selection(
      ROWS.map(({ name }) => name),
      'copies is get without the publisher',
    ),
    program: optional(PATH, 'another bin/swarmkeeper, to compare with'),
  },
  subject: ({ program }) => checkoutOr(program),
  async run({ wireless, runs, atOnce, only }, report, launcher) {
    const askers = Array.from({ length: atOnce }, (_, i) => `asker-${i}`);
    await using room = await WifiRoom.open(askers, launcher);
    await room.connect(
      { all: [...MACHINES, ...askers], none: [], others: ['publisher', 'new'] }[wireless],
      ACCESS_POINT,
    );
    await room.start();
    const rows = [['whole command, in seconds', 'right', 'median', 'best', 'worst']];
    for (const { name, title, question } of ROWS.filter((row) => only.includes(row.name))) {
      if (name === 'copies') await room.switchPublisherOff();
      const { cells, isRight } = await measure(room, question, askers, runs);
      rows.push([title, ...cells]);
      if (!isRight) report.wrong(`${title}: not every run was right`);
    }
    report.table(rows);
  },
});
