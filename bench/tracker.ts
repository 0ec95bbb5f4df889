import { moveToLoadCpu } from './cpus.ts';
import { type Measurement, measure, PARTS } from './measure.ts';
import { bittorrentTracker } from './rivals/bittorrent-tracker.ts';
import { echo } from './rivals/echo.ts';
import { opentracker } from './rivals/opentracker.ts';
import { DATA_OPTION, JSON_OPTION, runBenchmark } from './runner/benchmark.ts';
import { scratchFolder } from './runner/folders.ts';
import { namesOf, option, POSITIVE, POSITIVE_COUNT, selection } from './runner/options.ts';
import { swarmkeeper } from './swarmkeeper.ts';
import { type Round, reportRounds } from './tracker/report.ts';

const SERVERS = { swarmkeeper, opentracker, 'bittorrent-tracker': bittorrentTracker, echo };

await runBenchmark({
  description: 'Measures one tracker and its rivals, each on one core.',
  options: {
    only: selection(PARTS, 'what to measure besides arrivals'),
    servers: selection(namesOf(SERVERS), 'what to compare'),
    peers: option(POSITIVE_COUNT, 1_000_000, `to register; bittorrent-tracker at most ${bittorrentTracker.maxPeers}`),
    rounds: option(POSITIVE_COUNT, 3, 'interleaved rounds'),
    seconds: option(POSITIVE, 5, 'of each measurement'),
    data: DATA_OPTION,
    json: JSON_OPTION,
  },
  examples: ['--only steady --servers swarmkeeper,echo --peers 100000 --rounds 1'],
  async run(options, report) {
    moveToLoadCpu();
    const directory = scratchFolder(options.data);
    report.disk(directory);
    const plan = { ...options, parts: new Set(options.only), directory };
    const rounds: Round[] = [];
    for (let number = 1; number <= options.rounds; number++) {
      const round = new Map<string, Measurement>();
      rounds.push(round);
      for (const server of options.servers.map((name) => SERVERS[name])) {
        await report.attempt(`round ${number} of ${options.rounds}, ${server.name}`, async () => {
          round.set(server.name, await measure(server, plan));
        });
      }
    }
    reportRounds(report, rounds);
  },
});
