import { enterPrivateNetwork } from '../test/clients/private-network.ts';
import { missingPrograms } from '../test/harness/programs.ts';
import { type Downloader, downloaders } from '../test/network/power-cut/downloaders.ts';
import { LAYOUTS } from '../test/network/power-cut/layouts.ts';
import { type Download, missingForStage, type Outcome, Stage } from '../test/network/power-cut/stage.ts';
import { JSON_OPTION, runBenchmark } from './runner/benchmark.ts';
import { flag, namesOf, option, POSITIVE, selection, UsageError, type Values } from './runner/options.ts';
import type { Report } from './runner/report.ts';
import { format } from './table.ts';

const OPTIONS = {
  clients: selection(
    ['libtorrent', 'transmission', 'aria2', 'rtorrent', 'swarmkeeper', 'swarmkeeper-private'],
    'who downloads',
  ),
  layouts: selection(namesOf(LAYOUTS), 'how the torrent names the cluster'),
  limitSeconds: option(POSITIVE, 150, 'how long a client may look for its seeder'),
  requests: flag('also list when each client first asked each machine'),
  json: JSON_OPTION,
};

/** The outcome is missing if the download went wrong. */
interface Cell {
  readonly client: string;
  readonly layout: string;
  readonly outcome?: Outcome;
}

await runBenchmark({
  description: `Measures how long a new download needs to find its seeder, after the machine that it asks first has lost power.
Compares real clients, and the ways to name a cluster in a torrent. Needs root.`,
  options: OPTIONS,
  run,
});

async function run(options: Values<typeof OPTIONS>, report: Report, launcher: string): Promise<void> {
  const { limitSeconds } = options;
  const clients = chooseClients(options.clients, launcher);
  const layouts = options.layouts.map((name) => LAYOUTS[name]);
  const obstacle =
    missingForStage() ||
    missingPrograms('keepalived', 'curl') ||
    clients.map((client) => client.missing()).find(Boolean) ||
    enterPrivateNetwork();
  if (obstacle) throw new UsageError(obstacle);

  await using stage = await Stage.open({ program: launcher });
  await stage.cluster.addMovingAddress();
  const pairings = layouts.flatMap((layout) => clients.map((downloader) => ({ downloader, layout })));
  const measure = async (download: Download): Promise<Cell> => {
    const cell = { client: download.downloader.name, layout: download.layout.title };
    try {
      return { ...cell, outcome: await stage.run(download, limitSeconds * 1_000) };
    } catch (error) {
      report.wrong(`${cell.client}, ${cell.layout}: ${(error as Error).message}`);
      return cell;
    }
  };
  const print = (title: string, cells: readonly Cell[]) => {
    const byLayout = Map.groupBy(cells, ({ layout }) => layout);
    const rows = [...byLayout].map(([layout, row]) => [layout, ...row.map((cell) => figureOf(cell, limitSeconds))]);
    report.table([[title, ...clients.map(({ name }) => name)], ...rows]);
  };

  const baseline = await Promise.all((await stage.prepare(pairings)).map(measure));
  print('seconds to the seeder, without a power cut', baseline);

  const downloads = await stage.prepare(pairings);
  const outageMs = await stage.cutPower();
  report.paragraph([
    `The master lost power. The cluster served again at the moving address after ${format(outageMs, 0)} ms.`,
  ]);
  const afterPowerCut = await Promise.all(downloads.map(measure));
  print('seconds to the seeder, after the power cut', afterPowerCut);
  if (options.requests) {
    report.paragraph(
      afterPowerCut.map(({ client, layout, outcome }) => `${client}, ${layout}: ${outcome?.asked.join(', ')}`),
    );
  }
  report.results({ baseline, outageMs, afterPowerCut });
}

function chooseClients(names: Values<typeof OPTIONS>['clients'], launcher: string): Downloader[] {
  const all = downloaders(launcher);
  const withPrivateTorrent = { ...all.swarmkeeper, name: 'Swarmkeeper, private', isPrivate: true };
  return names.map((name) => (name === 'swarmkeeper-private' ? withPrivateTorrent : all[name]));
}

function figureOf({ outcome }: Cell, limitSeconds: number): string {
  if (outcome === undefined) return 'WRONG';
  return Number.isFinite(outcome.seconds) ? format(outcome.seconds, 1) : `over ${limitSeconds}`;
}
