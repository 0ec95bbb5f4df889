import { join } from 'node:path';
import { median } from './median.ts';
import { MIB } from './memory-use.ts';
import { DATA_OPTION, JSON_OPTION, runBenchmark } from './runner/benchmark.ts';
import { scratchFolder } from './runner/folders.ts';
import { namesOf, option, POSITIVE, POSITIVE_COUNT, selection } from './runner/options.ts';
import { isMeasured, type Report } from './runner/report.ts';
import { format } from './table.ts';
import { makeFile } from './transfer/content.ts';
import { libtorrent } from './transfer/libtorrent.ts';
import { enterPrivateNetwork } from './transfer/network.ts';
import { swarmkeeper } from './transfer/swarmkeeper.ts';
import { BenchTracker } from './transfer/tracker.ts';
import { runTrial, type Transfer } from './transfer/trial.ts';

const SYSTEMS = { swarmkeeper, libtorrent };
type SystemName = keyof typeof SYSTEMS;

/** Failed transfers are missing. */
type Round = Partial<Record<SystemName, Transfer>>;

await runBenchmark({
  description: 'Measures how fast our peers and libtorrent copy a large file. Needs root.',
  options: {
    systems: selection(namesOf(SYSTEMS), 'what to compare'),
    mib: option(POSITIVE, 1_024, 'size of the file'),
    rounds: option(POSITIVE_COUNT, 3, 'interleaved rounds; medians are printed'),
    data: DATA_OPTION,
    json: JSON_OPTION,
  },
  examples: ['--systems swarmkeeper --rounds 1'],
  async run({ systems, mib, rounds: count, data }, report) {
    enterPrivateNetwork();
    const directory = scratchFolder(data);
    report.disk(directory);
    const tracker = await BenchTracker.open();
    try {
      const content = await makeFile(join(directory, 'content'), mib * MIB, tracker.url);
      const rounds = Array.from({ length: count }, (): Round => ({}));
      for (const [index, round] of rounds.entries()) {
        for (const name of systems) {
          await report.attempt(`round ${index + 1} of ${count}, ${name}`, async () => {
            round[name] = await runTrial(SYSTEMS[name], content, tracker, join(directory, 'trial'));
          });
        }
      }
      reportRounds(report, systems, rounds);
    } finally {
      await tracker.close();
    }
  },
});

function reportRounds(report: Report, systems: readonly SystemName[], rounds: readonly Round[]): void {
  const middle = (value: (round: Round) => number | undefined) => median(rounds.map(value).filter(isMeasured));
  const rows = systems.map((name) => {
    const figure = (field: keyof Transfer) => middle((round) => round[name]?.[field]);
    return [
      name,
      format(figure('mibPerSecond'), 0),
      format(figure('seconds'), 2),
      format(figure('durableSeconds'), 2),
      format(figure('leecherBytes') / MIB, 0),
      format(figure('seederBytes') / MIB, 0),
    ];
  });
  const ratio = middle((round) => Number(round.libtorrent?.seconds) / Number(round.swarmkeeper?.seconds));
  report.results({ rounds });
  report.lines(`medians of ${rounds.length} interleaved rounds`);
  report.table([['', 'MiB/s', 'seconds', 'on disk after', 'leecher MiB', 'seeder MiB'], ...rows]);
  report.atLeast('MiB/s: ours / libtorrent', 2, ratio);
}
