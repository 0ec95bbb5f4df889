import { measureCluster, PARTS } from './cluster/measure.ts';
import { type Measured, reportCluster } from './cluster/report.ts';
import { moveToLoadCpu } from './cpus.ts';
import { SETUP_OPTIONS } from './engines.ts';
import { measure, SWARM_SIZE } from './measure.ts';
import { opentracker } from './rivals/opentracker.ts';
import { DATA_OPTION, JSON_OPTION, runBenchmark } from './runner/benchmark.ts';
import { scratchFolder } from './runner/folders.ts';
import { option, POSITIVE, POSITIVE_COUNT, selection } from './runner/options.ts';

await runBenchmark({
  description: 'Measures a cluster of three instances on this machine, beside a lone opentracker.',
  options: {
    only: selection(PARTS, 'what to measure besides arrivals'),
    peers: option(POSITIVE_COUNT, 1_000_000, 'peers to register'),
    seconds: option(POSITIVE, 5, 'of each steady measurement'),
    ...SETUP_OPTIONS,
    data: DATA_OPTION,
    json: JSON_OPTION,
  },
  examples: ['--only join --peers 200000'],
  async run({ only, peers, seconds, transport, engine, data }, report) {
    moveToLoadCpu();
    const directory = scratchFolder(data);
    report.disk(directory);
    const parts = new Set(only);
    const population = { peers, hashes: Math.max(1, Math.round(peers / SWARM_SIZE)) };
    const measured: Measured = { population };
    if (parts.has('steady')) {
      await report.attempt('opentracker', async () => {
        measured.opentracker = await measure(opentracker, { parts: new Set(['steady']), peers, seconds, directory });
      });
    }
    await report.attempt('three instances', async () => {
      measured.cluster = await measureCluster({ parts, population, seconds, directory, setup: { transport, engine } });
    });
    reportCluster(report, measured);
  },
});
