import { execFileSync } from 'node:child_process';
import { basename, join } from 'node:path';
import { Room } from '../test/network/crowd/room.ts';
import { LAST_RELEASE } from '../test/upgrades/releases.ts';
import { smallFiles } from './folders/changes.ts';
import { median } from './median.ts';
import { DATA_OPTION, JSON_OPTION, runBenchmark } from './runner/benchmark.ts';
import { scratchFolder } from './runner/folders.ts';
import { installCheckout, installRelease } from './runner/install.ts';
import { COUNT, flag, listOf, option, optional, PATH, POSITIVE, POSITIVE_COUNT } from './runner/options.ts';
import type { Report } from './runner/report.ts';
import { format } from './table.ts';
import { type Cost, JOBS, type Round, runRound, TREE } from './trees/round.ts';

/** A first `send` may take this many times as long as rsync. */
const FIRST_RATIO = 1.3;

await runBenchmark({
  description: 'Compares `send --update` of a folder with rsync and a final sync. Needs root and rsync.',
  options: {
    trees: optional(listOf(PATH), 'real folders, of which it sends copies; their links must stay inside them'),
    files: option(listOf(COUNT), 20_000, 'for each number, a folder with that many files of 4 KiB; 0 for none'),
    rounds: option(POSITIVE_COUNT, 3, 'new receivers for each folder'),
    mbits: option(POSITIVE, 1_000, 'bandwidth of each link, in each direction'),
    release: flag(`measure ${LAST_RELEASE.version} instead of this checkout`),
    data: DATA_OPTION,
    json: JSON_OPTION,
  },
  examples: ['--trees /usr/local/go,node_modules --files 0', '--files 20000,199000 --rounds 1'],
  subject: ({ release }) => (release ? installRelease(LAST_RELEASE) : installCheckout()),
  async run({ trees = [], files, rounds, mbits, data }, report, program) {
    // Nothing is deleted before the end, because ext4 creates files slowly where others have just been.
    await using rooms = new AsyncDisposableStack();

    async function measure(name: string, make: (path: string) => unknown): Promise<void> {
      const parent = scratchFolder(data);
      const path = join(parent, TREE);
      make(path);
      const paths = filesIn(path);
      const tree = { path, changed: paths[Math.floor(paths.length / 2)] };
      const measured: Round[] = [];
      while (measured.length < rounds) {
        const room = rooms.use(new Room({ receivers: 1, mbits, parent }));
        measured.push(await runRound(room, tree, program));
      }
      reportTree(report, `${name}, ${format(paths.length, 0)} files`, measured);
    }

    for (const tree of trees) {
      const copy = (path: string): unknown => execFileSync('cp', ['--archive', `${tree}/.`, path]);
      await report.attempt(tree, () => measure(basename(tree), copy));
    }
    for (const count of files.filter((each) => each > 0)) {
      await report.attempt(`${count} files`, () => measure('4 KiB each', smallFiles(count, count)));
    }
  },
});

/** A recursive `readdirSync` follows links, and would count their files twice. */
function filesIn(folder: string): string[] {
  const found = execFileSync('find', [folder, '-type', 'f', '-print0'], { encoding: 'utf8', maxBuffer: Infinity });
  return found.split('\0').filter(Boolean).sort();
}

function reportTree(report: Report, name: string, rounds: readonly Round[]): void {
  const ratioOf = ({ seconds, rsyncSeconds }: Cost): number => seconds / rsyncSeconds;
  const columns: Record<string, (cost: Cost) => number> = {
    seconds: ({ seconds }) => seconds,
    rsync: ({ rsyncSeconds }) => rsyncSeconds,
    'ours / rsync': ratioOf,
    'CPU seconds': ({ cpuSeconds }) => cpuSeconds,
    'sender, MiB': ({ senderMib }) => senderMib,
    'receiver, MiB': ({ receiverMib }) => receiverMib,
  };
  const rows = JOBS.map((job) => {
    const costs = rounds.map(({ jobs }) => jobs[job]);
    return [job, ...Object.values(columns).map((figure) => format(median(costs.map(figure)), 2))];
  });
  const start = median(rounds.map(({ startSeconds }) => startSeconds));
  const firsts = rounds.map(({ jobs }) => ratioOf(jobs['first copy']));
  const updates = rounds.map(({ jobs }) => jobs['one file longer']);
  const updateRatio = median(updates.map(({ seconds, rsyncSeconds }) => seconds / (rsyncSeconds + start)));
  report.results({ [name]: rounds });
  report.table([[name, ...Object.keys(columns)], ...rows]);
  report.lines(`a send of one byte: ${format(start, 2)} s`);
  report.atMost(`${name}: first copy, ours / rsync`, FIRST_RATIO, median(firsts));
  report.atMost(`${name}: one file longer, ours / (rsync + a send of one byte)`, 1, updateRatio);
}
