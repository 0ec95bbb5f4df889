import { isMeasured, type Report } from '../runner/report.ts';
import { format } from '../table.ts';
import { FIGURES, type Figures, type Sizes } from './steps.ts';

export interface Results extends Sizes {
  /** By the name of the system. */
  readonly figures: Readonly<Record<string, Figures>>;
  /** Seconds until 1 GiB is shared: by this program, and by the one of `--earlier`. */
  readonly shareSeconds: readonly number[];
}

type Figure = keyof Figures;

const MOST: Figures = {
  renamed: 300,
  copied: 300,
  inserted: 300,
  imageSent: 3,
  imageStored: 3,
  firstMemory: 400,
  oneChanged: 200,
  oneLonger: 200,
  percentChanged: 25,
  besideVideo: 2,
  amongFiles: 2,
  followerWritten: 1.5,
  statCalls: 500,
  followerMemory: 250,
  idle: 0.5,
  moreMemory: 10,
  moreResident: 5,
  crowd: 1.1,
};
const MOST_TIMES: Readonly<Record<string, Figures>> = {
  rsync: { firstSeconds: 1.6, oneChanged: 1 },
  syncthing: { saved: 1.2 },
};
const MOST_TIMES_EARLIER = 1.5;

export function reportFigures(report: Report, results: Results): void {
  const { files, beside, followers, crowd, versions, figures, shareSeconds } = results;
  const { swarmkeeper: ours = {}, ...rivals } = figures;
  const cell = (value: number | undefined) => (isMeasured(value) ? format(value, 2) : '');
  const head = ['', ...Object.keys(figures), ...Object.keys(rivals).map((name) => `ours / ${name}`)];
  const rows = (Object.keys(FIGURES) as Figure[])
    .filter((figure) => Object.values(figures).some((each) => figure in each))
    .map((figure) => [
      FIGURES[figure],
      ...Object.values(figures).map((each) => cell(each[figure])),
      ...Object.values(rivals).map((each) => cell(ours[figure]! / each[figure]!)),
    ]);
  report.results(results);
  report.lines(
    `many files: ${format(files, 0)} of 4 KiB; other files beside the note: ${format(beside, 0)}`,
    `followers: ${followers}; a crowd: ${crowd}; many versions: ${format(2 * versions, 0)}`,
  );
  if (rows.length > 0) report.table([head, ...rows]);
  report.paragraph(
    shareSeconds.map(
      (seconds, i) => `first share of 1 GiB${i > 0 ? ', earlier program' : ''}: ${format(seconds, 2)} s`,
    ),
  );
  judge(report, results);
}

function judge(report: Report, { figures, shareSeconds: [now, earlier] }: Results): void {
  const { swarmkeeper: ours = {}, ...rivals } = figures;
  const bounds = (most: Figures) => Object.entries(most) as [Figure, number][];
  for (const [figure, bound] of bounds(MOST)) report.atMost(FIGURES[figure], bound, ours[figure]);
  for (const [name, most] of Object.entries(MOST_TIMES)) {
    for (const [figure, bound] of bounds(most)) {
      report.atMost(`${FIGURES[figure]}: ours / ${name}`, bound, ours[figure]! / Number(rivals[name]?.[figure]));
    }
  }
  report.atMost('first share: ours / the earlier program', MOST_TIMES_EARLIER, now / earlier);
}
