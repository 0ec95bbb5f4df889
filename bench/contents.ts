import { rmSync } from 'node:fs';
import { LIBTORRENT, swarmkeeperSeeder } from './contents/seeders.ts';
import { measureSeeding, type Seeding } from './contents/seeding.ts';
import { DATA_OPTION, JSON_OPTION, runBenchmark } from './runner/benchmark.ts';
import { scratchFolder } from './runner/folders.ts';
import { checkoutOr } from './runner/install.ts';
import { listOf, option, optional, PATH, POSITIVE, POSITIVE_COUNT, selection, type Values } from './runner/options.ts';
import type { Report } from './runner/report.ts';
import { format } from './table.ts';

/** By their names, in the order of the table. */
type Figures = Record<string, number>;

const FURTHER_TORRENT = 'each further torrent, KiB';

/** Upper bounds, by the name of the figure. */
const TARGETS: Readonly<Figures> = {
  'restart with 1,000, until it takes commands, s': 2,
  'restart with 10,000, until it takes commands, s': 10,
  'at rest with 10,000, % of a core': 0.5,
  'at rest with 10,000, descriptors': 200,
  'add 10,000 / 1,000': 10,
  'restart with 10,000 / 1,000': 10,
  'memory with 10,000 / 1,000': 10,
};

/** The figures that must not exceed libtorrent's. */
const MATCHED = [FURTHER_TORRENT, 'restart with 1,000, s on the clock', 'restart with 10,000, s on the clock'];

const OPTIONS = {
  systems: selection(['swarmkeeper', 'libtorrent'], 'what to compare'),
  contents: option(listOf(POSITIVE_COUNT), '1000,10000', 'finished torrents that a peer adds, and restarts with'),
  idleSeconds: option(POSITIVE, 30, 'how long to watch the peers at rest'),
  launcher: optional(PATH, 'another bin/swarmkeeper, to measure its peer'),
  data: DATA_OPTION,
  json: JSON_OPTION,
};

await runBenchmark({
  description: 'Measures what many torrents cost a peer: to add them, restart with them, and hold them.',
  options: OPTIONS,
  subject: ({ launcher }) => checkoutOr(launcher),
  run,
});

async function run(options: Values<typeof OPTIONS>, report: Report, launcher: string): Promise<void> {
  const { systems, idleSeconds } = options;
  const counts = options.contents.toSorted((a, b) => a - b);
  const folder = scratchFolder(options.data);
  const seeders = systems.map((name) => (name === 'libtorrent' ? LIBTORRENT : swarmkeeperSeeder(launcher)));
  const seedings = await measureSeeding(seeders, counts, folder, idleSeconds);
  const results: Record<string, Figures> = {};
  for (const name of systems) results[name] = seedingFigures(seedings.filter(({ system }) => system === name));
  const { swarmkeeper: ours, libtorrent: theirs } = results;
  rmSync(folder, { recursive: true });
  const ratios = ours && theirs ? ratiosOf(ours, theirs) : undefined;
  report.results({ results });
  report.lines('s: CPU seconds of all threads, unless it says "on the clock" or "until"');
  report.table(tableOf({ ...results, ...(ratios && { 'ours / theirs': ratios }) }));
  for (const [text, bound] of Object.entries(TARGETS)) report.atMost(text, bound, ours?.[text]);
  for (const text of MATCHED) report.atMost(`${text}, ours / libtorrent's`, 1, ratios?.[text]);
}

function seedingFigures(seedings: readonly Seeding[]): Figures {
  const figures: Figures = {};
  for (const { torrents, add, restart, rest } of seedings) {
    const many = format(torrents, 0);
    figures[`add ${many}, s on the clock`] = add.wallS;
    figures[`add ${many}, s`] = add.cpuS;
    figures[`restart with ${many}, until it takes commands, s`] = restart.listeningS;
    figures[`restart with ${many}, s on the clock`] = restart.wallS;
    figures[`restart with ${many}, s`] = restart.cpuS;
    figures[`at rest with ${many}, MiB`] = rest.mib;
    figures[`at rest with ${many}, % of a core`] = rest.percent;
    figures[`at rest with ${many}, descriptors`] = rest.descriptors;
  }
  if (seedings.length < 2) return figures;
  const few = seedings[0];
  const many = seedings.at(-1)!;
  const both = `${format(many.torrents, 0)} / ${format(few.torrents, 0)}`;
  figures[FURTHER_TORRENT] = (1_024 * (many.rest.mib - few.rest.mib)) / (many.torrents - few.torrents);
  figures[`add ${both}`] = many.add.wallS / few.add.wallS;
  figures[`restart with ${both}`] = many.restart.wallS / few.restart.wallS;
  figures[`memory with ${both}`] = many.rest.mib / few.rest.mib;
  return figures;
}

function ratiosOf(ours: Figures, theirs: Figures): Figures {
  const compared = Object.keys(theirs).filter((text) => theirs[text] > 0);
  return Object.fromEntries(compared.map((text) => [text, ours[text] / theirs[text]]));
}

function tableOf(byTitle: Record<string, Figures>): string[][] {
  const columns = Object.values(byTitle);
  const rows = [...new Set(columns.flatMap(Object.keys))].map((text) => [
    text,
    ...columns.map((figures) => (text in figures ? format(figures[text], 2) : '')),
  ]);
  return [['', ...Object.keys(byTitle)], ...rows];
}
