import { missingPrograms } from '../test/harness/programs.ts';
import { RELEASES, releaseOf } from '../test/upgrades/releases.ts';
import { DATA_OPTION, JSON_OPTION, runBenchmark } from './runner/benchmark.ts';
import { scratchFolder } from './runner/folders.ts';
import { checkoutOr, installRelease } from './runner/install.ts';
import {
  type Kind,
  namesOf,
  oneOf,
  option,
  optional,
  PATH,
  POSITIVE,
  POSITIVE_COUNT,
  selection,
  UsageError,
} from './runner/options.ts';
import { GROUPS } from './survey/groups.ts';
import { makeInputs, SCALES } from './survey/inputs.ts';
import { growsFasterThanInput, sortedByGap, tableOf } from './survey/rows.ts';
import { matching, Survey } from './survey/survey.ts';

const TEXT: Kind<string> = { placeholder: 'TEXT', parse: (text) => text };
const VERSIONS = RELEASES.map(({ version }) => version);

const OPTIONS = {
  only: selection(namesOf(GROUPS), 'the groups of jobs'),
  match: option(TEXT, '', 'only the jobs whose interface and name contain this'),
  sizes: selection(namesOf(SCALES), 'of the inputs'),
  rounds: option(POSITIVE_COUNT, 3, 'of each job, at most'),
  patience: option(POSITIVE, 0.4, 'seconds after which a job gets no further round'),
  program: optional(PATH, 'the bin/swarmkeeper of another installed package'),
  release: optional(oneOf(VERSIONS), 'measure this release instead of the checkout'),
  data: DATA_OPTION,
  json: JSON_OPTION,
};

await runBenchmark({
  description: 'Times every command, route, page and library call beside a rival, and sorts by the gap. Needs root.',
  options: OPTIONS,
  operands: 'only',
  examples: ['copying --match send', '--match page --sizes large', '--release 0.8.0'],
  check({ only, match, program, release }) {
    const missing = missingPrograms(
      'aria2c',
      'chromium',
      'curl',
      'etcd',
      'ip',
      'mktorrent',
      'nginx',
      'opentracker',
      'rsync',
    );
    if (missing) throw new UsageError(missing);
    if (program && release) throw new UsageError('give either --program or --release');
    if (only.every((name) => matching(GROUPS[name], match).length === 0))
      throw new UsageError(`no job matches '${match}'`);
  },
  subject: ({ program, release }) => (release ? installRelease(releaseOf(release)) : checkoutOr(program)),
  async run(settings, report, launcher) {
    const survey = new Survey({ ...settings, launcher }, report);
    const inputs = settings.sizes.map((size) => makeInputs(size, scratchFolder(settings.data)));
    report.disk(settings.data);
    for (const name of settings.only) {
      for (const each of inputs)
        await report.attempt(`${name}, ${each.size}`, () => survey.measure(GROUPS[name], each));
    }
    const rows = sortedByGap(survey.rows);
    const absent = [...survey.absent];
    report.results({ rows: rows.map((row) => ({ ...row, isSuperlinear: growsFasterThanInput(row) })), absent });
    report.table(tableOf(rows), 3);
    report.paragraph(absent.map((label) => `not in ${settings.release}: ${label}`));
  },
});
