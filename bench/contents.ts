import { rmSync } from 'node:fs';
import { getByName, shareAgain } from './contents/repeats.ts';
import { libtorrent, swarmkeeper } from './contents/systems.ts';
import { type Getting, get, type Holding, hold } from './contents/trials.ts';
import { DATA_OPTION, JSON_OPTION, runBenchmark } from './runner/benchmark.ts';
import { scratchFolder } from './runner/folders.ts';
import { checkoutOr } from './runner/install.ts';
import { COUNT, listOf, option, optional, PATH, POSITIVE, selection, type Values } from './runner/options.ts';
import type { Report } from './runner/report.ts';
import { format } from './table.ts';

/** Upper bounds, by the name of the figure. */
const TARGETS: Readonly<Record<string, number>> = {
  "share all 10,000, s / libtorrent's": 3,
  'start with 1,000, until it takes commands, s': 2,
  'start with 10,000, until it takes commands, s': 10,
  'idle with 10,000, % of a core': 0.5,
  'idle with 10,000, MiB': 200,
  'idle with 10,000, descriptors': 200,
  'get 1,000 / get 100': 12,
  'get NAME among 2,000,000, s more than among 10': 0.2,
};

const OPTIONS = {
  systems: selection(['swarmkeeper', 'libtorrent'], 'what to compare'),
  contents: option(listOf(COUNT), '1000,10000', 'small files that a peer shares, and restarts with; 0 for none'),
  idleSeconds: option(POSITIVE, 60, 'how long to watch the peer with the most contents'),
  gets: option(listOf(COUNT), '100,1000', 'contents of 100 kB that one command downloads; 0 for none'),
  listed: option(COUNT, 2_000_000, 'contents at the tracker when one is downloaded by its name; 0 for none'),
  againMib: option(COUNT, 2_048, 'size of a file that is shared twice; 0 for none'),
  launcher: optional(PATH, 'another bin/swarmkeeper, to measure its peer'),
  data: DATA_OPTION,
  json: JSON_OPTION,
};

await runBenchmark({
  description: 'Measures what many contents cost a peer: to share them, start with them, hold them, and download them.',
  options: OPTIONS,
  subject: ({ launcher }) => checkoutOr(launcher),
  run,
});

/** Returns the figures of one system by their names, in the order of the table. */
function figuresOf(holdings: readonly Holding[], gettings: readonly Getting[]): Record<string, number> {
  const figures: Record<string, number> = {};
  for (const { contents, shared, shareS, startS, announcedS, idle } of holdings) {
    const many = format(contents, 0);
    figures[`share ${format(shared, 0)}${shared < contents ? ' more' : ''} files, s`] = shareS;
    figures[`start with ${many}, until it takes commands, s`] = startS;
    figures[`start with ${many}, until all are announced, s`] = announcedS;
    if (!idle) continue;
    figures[`idle with ${many}, % of a core`] = idle.percent;
    figures[`idle with ${many}, MiB`] = idle.mib;
    figures[`idle with ${many}, descriptors`] = idle.descriptors;
  }
  if (holdings.length > 0)
    figures[totalName(holdings.at(-1)!.contents)] = holdings.reduce((sum, { shareS }) => sum + shareS, 0);
  for (const { contents, getS, seedS, wallS } of gettings) {
    const many = format(contents, 0);
    figures[`get ${many}, s`] = getS;
    figures[`get ${many}, s of the seeder`] = seedS;
    figures[`get ${many}, s on the clock`] = wallS;
  }
  const [few, many] = [gettings[0], gettings.at(-1)];
  if (few && many && few !== many) {
    figures[`get ${format(many.contents, 0)} / get ${format(few.contents, 0)}`] = many.getS / few.getS;
  }
  return figures;
}

function totalName(contents: number): string {
  return `share all ${format(contents, 0)}, s`;
}

async function run(options: Values<typeof OPTIONS>, report: Report, launcher: string): Promise<void> {
  const { idleSeconds, listed, againMib } = options;
  const gets = ascending(options.gets);
  const results: Record<string, Record<string, number>> = {};
  for (const name of options.systems) {
    const system = name === 'libtorrent' ? libtorrent : swarmkeeper(launcher);
    const folder = scratchFolder(options.data);
    const holdings = await hold(system, folder, ascending(options.contents), idleSeconds);
    results[name] = figuresOf(holdings, gets.length > 0 ? await get(system, folder, gets) : []);
    // libtorrent has no names, and hashes every torrent that it creates.
    if (name === 'libtorrent') continue;
    if (listed > 0) Object.assign(results[name], await getByName(launcher, folder, listed));
    if (againMib > 0) Object.assign(results[name], await shareAgain(launcher, folder, againMib));
    // Otherwise the system would write the large files during the next trial.
    rmSync(folder, { recursive: true });
  }
  const total = totalName(Math.max(...options.contents));
  const { swarmkeeper: ours, libtorrent: theirs } = results;
  if (ours?.[total] && theirs?.[total]) ours[`${total} / libtorrent's`] = ours[total] / theirs[total];
  const columns = Object.values(results);
  const rows = [...new Set(columns.flatMap(Object.keys))].map((text) => [
    text,
    ...columns.map((figures) => (text in figures ? format(figures[text], 2) : '')),
  ]);
  report.results({ results });
  report.lines('s: CPU seconds of all threads');
  report.table([['', ...Object.keys(results)], ...rows]);
  for (const [text, bound] of Object.entries(TARGETS)) report.atMost(text, bound, results.swarmkeeper?.[text]);
}

/** Leaves out zeros and repetitions. */
function ascending(counts: readonly number[]): number[] {
  return [...new Set(counts)].filter((count) => count > 0).sort((a, b) => a - b);
}
