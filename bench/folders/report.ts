import { noiseLines } from '../cpu-use.ts';
import { type Machine, machineLine } from '../machine.ts';
import { aligned, format } from '../table.ts';
import { type Verdict, verdictLines, verdictOf } from '../target.ts';
import { FIGURES, type Figures, type Sizes } from './steps.ts';

export interface Results extends Sizes {
  readonly machine: Machine;
  /** By the name of the system. */
  readonly figures: Readonly<Record<string, Figures>>;
  /** Seconds until 1 GiB is shared: by this program, and by the one of `--earlier`. */
  readonly shareSeconds: readonly number[];
  /** Share of a core that other programs used. */
  readonly others: number;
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
  crowd: 1.5,
};
const MOST_TIMES: Readonly<Record<string, Figures>> = {
  rsync: { firstSeconds: 2, oneChanged: 1 },
  syncthing: { saved: 1.2 },
};
const MOST_TIMES_EARLIER = 1.5;

export function asText(results: Results): string {
  const { machine, files, beside, followers, crowd, versions, figures, shareSeconds, others } = results;
  const { swarmkeeper: ours = {}, ...rivals } = figures;
  const cell = (value: number | undefined) => (value === undefined || Number.isNaN(value) ? '' : format(value, 2));
  const head = ['', ...Object.keys(figures), ...Object.keys(rivals).map((name) => `ours / ${name}`)];
  const rows = (Object.keys(FIGURES) as Figure[])
    .filter((figure) => Object.values(figures).some((each) => figure in each))
    .map((figure) => [
      FIGURES[figure],
      ...Object.values(figures).map((each) => cell(each[figure])),
      ...Object.values(rivals).map((each) => cell(ours[figure]! / each[figure]!)),
    ]);
  return [
    machineLine(machine),
    `many files: ${format(files, 0)} of 4 KiB; other files beside the note: ${format(beside, 0)}`,
    `followers: ${followers}; a crowd: ${crowd}; many versions: ${format(2 * versions, 0)}`,
    '',
    ...(rows.length > 0 ? aligned([head, ...rows], 1) : []),
    ...shareSeconds.map(
      (seconds, i) => `first share of 1 GiB${i > 0 ? ', earlier program' : ''}: ${format(seconds, 2)} s`,
    ),
    '',
    ...verdictLines(judge(results)),
    ...noiseLines(others),
  ].join('\n');
}

function judge({ figures: { swarmkeeper: ours = {}, ...rivals }, shareSeconds: [now, earlier] }: Results): Verdict[] {
  const atMost = (text: string, bound: number, value: number | undefined) =>
    value === undefined || Number.isNaN(value) ? [] : [verdictOf({ text, bound, atLeast: false }, value)];
  const bounds = (figures: Figures) => Object.entries(figures) as [Figure, number][];
  return [
    ...bounds(MOST).flatMap(([figure, bound]) => atMost(FIGURES[figure], bound, ours[figure])),
    ...Object.entries(MOST_TIMES).flatMap(([name, most]) =>
      bounds(most).flatMap(([figure, bound]) =>
        atMost(`${FIGURES[figure]}: ours / ${name}`, bound, ours[figure]! / Number(rivals[name]?.[figure])),
      ),
    ),
    ...atMost('first share: ours / the earlier program', MOST_TIMES_EARLIER, now / earlier),
  ];
}
