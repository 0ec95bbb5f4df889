import { enterClientNetwork } from './clients/network.ts';
import { GOAL_RATE } from './public/cpu.ts';
import { measureAlone } from './publish/alone.ts';
import { measureUnderLoad } from './publish/under-load.ts';
import { runBenchmark } from './runner/benchmark.ts';
import { option, POSITIVE, POSITIVE_COUNT, selection } from './runner/options.ts';

await runBenchmark({
  description: 'Publishes many torrents, and lets visitors fetch them, beside nginx. Needs root and wrk.',
  options: {
    only: selection(['size', 'downloads', 'load'], 'memory, latency and copying; against nginx; during announces'),
    torrents: option(POSITIVE_COUNT, 20_000, 'to publish'),
    bytes: option(POSITIVE_COUNT, 50_000, 'of each torrent file'),
    seconds: option(POSITIVE, 5, 'of each crowd of visitors'),
    instances: option(POSITIVE_COUNT, 3, 'of the cluster in `load`'),
    peers: option(POSITIVE_COUNT, 400_000, 'in `load`'),
    rate: option(POSITIVE_COUNT, GOAL_RATE, 'requests per second in `load`'),
  },
  examples: ['--only downloads --torrents 2000'],
  async run(options, report) {
    enterClientNetwork();
    const parts = new Set(options.only);
    if (parts.has('size') || parts.has('downloads')) {
      await report.attempt('one instance', () => measureAlone({ ...options, parts }, report));
    }
    if (parts.has('load')) await report.attempt('under load', () => measureUnderLoad(options, report));
  },
});
