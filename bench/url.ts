import { missingPrograms } from '../test/harness/programs.ts';
import { median } from './median.ts';
import { MIB } from './memory-use.ts';
import { DATA_OPTION, JSON_OPTION, runBenchmark } from './runner/benchmark.ts';
import { scratchFolder } from './runner/folders.ts';
import { checkoutOr } from './runner/install.ts';
import {
  NOT_NEGATIVE,
  namesOf,
  option,
  optional,
  PATH,
  POSITIVE_COUNT,
  SIZE,
  selection,
  UsageError,
} from './runner/options.ts';
import { isMeasured, type Report } from './runner/report.ts';
import { format } from './table.ts';
import { curl, swarmkeeper } from './url/fetchers.ts';
import { FIGURES, type Figure, type Figures, LAN_MBITS, LARGER, STEPS, UPLINK_MBITS } from './url/steps.ts';

const SYSTEMS = ['swarmkeeper', 'curl'] as const;
type SystemName = (typeof SYSTEMS)[number];
type Round = Record<SystemName, Figures>;

const MOST_COPIES = 1.1;

await runBenchmark({
  description: 'Measures `swarmkeeper get URL` on many machines behind a slow uplink, against curl. Needs root.',
  options: {
    steps: selection(namesOf(STEPS), 'what to measure'),
    systems: selection(SYSTEMS, 'what to compare'),
    machines: option(POSITIVE_COUNT, 16, 'machines that fetch the file'),
    size: option(SIZE, '256M', 'of the file'),
    gap: option(NOT_NEGATIVE, 60, 'seconds between the first machine and the others in the step apart'),
    rounds: option(POSITIVE_COUNT, 1, 'interleaved rounds; medians are printed'),
    program: optional(PATH, 'another bin/swarmkeeper, to compare with'),
    data: DATA_OPTION,
    json: JSON_OPTION,
  },
  examples: ['--steps together,alone --systems swarmkeeper --machines 4 --size 32M'],
  check({ steps, machines }) {
    if (steps.includes('apart') && machines < 2) throw new UsageError('--machines: the step apart needs at least two');
    const missing = missingPrograms('nginx', 'curl');
    if (missing) throw new UsageError(missing);
  },
  subject: ({ program }) => checkoutOr(program),
  async run({ steps, systems, machines, size: bytes, gap: gapSeconds, rounds: count, data }, report, launcher) {
    const fetchers = { swarmkeeper: swarmkeeper(launcher), curl };
    const setting = { machines, bytes, gapSeconds, folder: scratchFolder(data) };
    report.lines(
      `${format(bytes / MIB, 1)} MiB behind ${UPLINK_MBITS} Mbit/s; ${machines} machines at ${LAN_MBITS} Mbit/s; ` +
        `one is ${gapSeconds} s earlier; rounds: ${count}`,
    );
    const rounds: Round[] = [];
    for (let number = 1; number <= count; number++) {
      const round: Round = { swarmkeeper: {}, curl: {} };
      rounds.push(round);
      for (const step of steps) {
        // It makes no difference to curl that another machine has the file.
        for (const name of systems.filter((each) => each !== 'curl' || step !== 'apart')) {
          await report.attempt(`round ${number} of ${count}, ${step}, ${name}`, async () => {
            const figures = await STEPS[step](fetchers[name], setting);
            console.error(`  ${JSON.stringify(figures)}`);
            Object.assign(round[name], figures);
          });
        }
      }
    }
    report.results({ machines, bytes, gapSeconds, rounds });
    reportRounds(report, systems, rounds);
  },
});

function reportRounds(report: Report, systems: readonly SystemName[], rounds: readonly Round[]): void {
  const middle = (value: (round: Round) => number | undefined) => median(rounds.map(value).filter(isMeasured));
  const figureOf = (name: SystemName, figure: Figure) => middle((round) => round[name][figure]);
  const ofCurl = (figure: Figure) => middle((round) => round.swarmkeeper[figure]! / round.curl[figure]!);
  const rows = namesOf(FIGURES).flatMap((figure) => {
    const values = systems.map((name) => figureOf(name, figure));
    const cells = values.map((value) => (isMeasured(value) ? format(value, 2) : ''));
    return values.some(isMeasured) ? [[FIGURES[figure], ...cells]] : [];
  });
  const growth = middle(({ swarmkeeper: ours }) => ours.largerPeak! / ours.peak!);
  if (rows.length > 0) report.table([['', ...systems], ...rows]);
  report.atMost(FIGURES.togetherCopies, MOST_COPIES, figureOf('swarmkeeper', 'togetherCopies'));
  report.atMost(FIGURES.apartCopies, MOST_COPIES, figureOf('swarmkeeper', 'apartCopies'));
  report.atLeast('all together, time of the last: curl / ours', 6, 1 / ofCurl('togetherEnded'));
  report.atMost('alone, time: ours / curl and sha256sum', 1.15, ofCurl('aloneEnded'));
  report.atMost(`peak memory: a file ${LARGER} times as large / the file`, 1.1, growth);
}
