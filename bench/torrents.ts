import { LAST_RELEASE } from '../test/upgrades/releases.ts';
import { enterClientNetwork } from './clients/network.ts';
import { DATA_OPTION, JSON_OPTION, runBenchmark } from './runner/benchmark.ts';
import { scratchFolder } from './runner/folders.ts';
import { installRelease } from './runner/install.ts';
import { COUNT, option, POSITIVE, selection, type Values } from './runner/options.ts';
import type { Report } from './runner/report.ts';
import { format } from './table.ts';
import { measureRest } from './torrents/at-rest.ts';
import { type Client, startClient } from './torrents/clients.ts';
import { timeBehindCrowd, timeFailures } from './torrents/failures.ts';

const OPTIONS = {
  systems: selection(['swarmkeeper', 'libtorrent', 'release'], 'what to compare'),
  parts: selection(['failures', 'rest'], 'what to measure'),
  limitSeconds: option(POSITIVE, 60, 'how long to wait for the announce to a working tracker'),
  torrents: option(COUNT, 1_000, 'complete torrents of five trackers, for `rest`'),
  intervalSeconds: option(POSITIVE, 1_800, 'what their trackers ask for'),
  watchSeconds: option(POSITIVE, 30, 'how long to watch them'),
  data: DATA_OPTION,
  json: JSON_OPTION,
};

type Figures = Record<string, number>;

await runBenchmark({
  description: 'Measures how a client uses the trackers of ordinary torrents: when one fails, and at rest. Needs root.',
  options: OPTIONS,
  run,
});

async function run(options: Values<typeof OPTIONS>, report: Report, launcher: string): Promise<void> {
  const { systems, parts, limitSeconds } = options;
  const release = systems.includes('release') ? await installRelease(LAST_RELEASE) : undefined;
  const launchers = { swarmkeeper: launcher, libtorrent: undefined, release: release?.launcher };
  enterClientNetwork();
  /** Runs the trials with a new client each, and prints their figures. */
  const compare = async (part: string, title: string, trials: readonly ((client: Client) => Promise<Figures>)[]) => {
    const results: Record<string, Figures> = {};
    for (const system of systems) {
      results[system] = {};
      for (const trial of trials) {
        await using client = await startClient(launchers[system], scratchFolder(options.data));
        Object.assign(results[system], await trial(client));
      }
    }
    const columns = Object.values(results);
    const cell = (value: number) => (Number.isFinite(value) ? format(value, 1) : `> ${limitSeconds}`);
    const rows = Object.keys(columns[0]).map((name) => [name, ...columns.map((figures) => cell(figures[name]))]);
    report.results({ [part]: results });
    report.table([[title, ...systems], ...rows]);
  };
  if (parts.includes('failures')) {
    await compare('failures', 'seconds until a working tracker is asked', [
      (client) => timeFailures(client, limitSeconds),
      (client) => timeBehindCrowd(client, 'http', limitSeconds),
      (client) => timeBehindCrowd(client, 'udp', limitSeconds),
    ]);
  }
  if (parts.includes('rest')) {
    await compare('rest', `${format(options.torrents, 0)} torrents at rest`, [
      (client) => measureRest(client, options),
    ]);
  }
}
