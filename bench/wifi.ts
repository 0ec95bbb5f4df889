/**
 * Counts how often `get NAME`, `contents`, `machines` and `--to all` are right behind an access point, and times them there and on cables.
 * `npm run bench:wifi -- --help` explains the options.
 */
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { ACCESS_POINT } from '../test/network/switch.ts';
import { MACHINES, WifiRoom } from '../test/network/wifi-room.ts';
import { describeMachine, machineLine } from './machine.ts';
import { median } from './median.ts';
import { count, runBenchmark } from './options.ts';
import { aligned, format } from './table.ts';

const HELP = `usage: npm run bench:wifi -- [options]

Needs root, nftables and a C compiler. All machines have firewalls. The access point holds multicast and broadcast for 300 ms in each
direction, and loses a tenth.

  --wireless WHO   all, none, or others: only the machines with the newest version (default others)
  --runs N         runs of each command (default 100)
  --at-once N      machines that ask at the same time, at most 12 (default 3)
  --only ROW       get, contents, machines, send, share, or copies: get without the publisher; may be repeated
  --program FILE   another bin/swarmkeeper, to compare with`;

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

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      wireless: { type: 'string', default: 'others' },
      runs: { type: 'string', default: '100' },
      'at-once': { type: 'string', default: '3' },
      only: { type: 'string', multiple: true },
      program: { type: 'string' },
      help: { type: 'boolean', default: false },
    },
  });
  const runs = count('--runs', values.runs);
  const askers = Array.from({ length: count('--at-once', values['at-once']) }, (_, i) => `asker-${i}`);
  const wireless = { all: [...MACHINES, ...askers], none: [], others: ['publisher', 'new'] }[values.wireless];
  if (values.help || !wireless) {
    console.log(HELP);
    return values.help ? 0 : 2;
  }
  await using room = await WifiRoom.open(askers, values.program && resolve(values.program));
  await room.connect(wireless, ACCESS_POINT);
  await room.start();
  const rows = [['whole command, in seconds', 'right', 'median', 'best', 'worst']];
  let code = 0;
  for (const { name, title, question } of ROWS) {
    if (values.only && !values.only.includes(name)) continue;
    if (name === 'copies') await room.switchPublisherOff();
    const { cells, isRight } = await measure(room, question, askers, runs);
    rows.push([title, ...cells]);
    if (!isRight) code = 1;
  }
  console.log([machineLine(describeMachine()), '', ...aligned(rows, 1)].join('\n'));
  return code;
}

await runBenchmark(main);
