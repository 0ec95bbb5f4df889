import { setTimeout as pause } from 'node:timers/promises';
import { FeedSchema } from '../src/api/private-schemas.ts';
import { askApi, askText } from '../src/cli/tracker-client/api-client.ts';
import { processSeconds } from './cpu-use.ts';
import { moveToLoadCpu } from './cpus.ts';
import { CERTIFICATE_OPTION, createCertificate, tlsArgs } from './https/certificate.ts';
import { LoadFailedError, type LoadOptions, type Population, runLoad } from './load.ts';
import { SWARM_SIZE } from './measure.ts';
import { median } from './median.ts';
import { comparePrivateHttps } from './private/https.ts';
import { addressOf, addUsers, post } from './private-site.ts';
import { DATA_OPTION, runBenchmark } from './runner/benchmark.ts';
import { scratchFolder } from './runner/folders.ts';
import { option, POSITIVE, POSITIVE_COUNT } from './runner/options.ts';
import type { Report } from './runner/report.ts';
import type { RunningServer } from './server.ts';
import { swarmkeeper } from './swarmkeeper.ts';
import { format } from './table.ts';

interface Figures {
  readonly perSecond: number;
  /** CPU time of the instance for each request. */
  readonly microseconds: number;
  /** The part of the thread that answers clients. It limits the rate if the other threads have cores of their own. */
  readonly serving: number;
}

async function servingSeconds(server: RunningServer): Promise<number> {
  // The thread publishes its time four times a second.
  await pause(300);
  return Number(
    /^swarmkeeper_serve_cpu_seconds_total (\S+)/m.exec(await askText(addressOf(server.port), '/metrics'))?.[1],
  );
}

function tablesCaughtUp(server: RunningServer): Promise<unknown> {
  return askApi(addressOf(server.port), '/api/v1/totals?limit=1', FeedSchema);
}

async function measure(server: RunningServer, population: Population, options: LoadOptions): Promise<Figures> {
  await post(server.port, 'site', { isPrivate: options.users !== undefined });
  const serving = await servingSeconds(server);
  const processor = processSeconds(server.pid);
  const { ok, errors, acknowledged, perSecond } = await runLoad('http', server, population, { ...options, warmup: 0 });
  if (!ok) throw new LoadFailedError(`${errors} wrong answers`);
  const ended = performance.now();
  await tablesCaughtUp(server);
  return {
    perSecond: acknowledged / (acknowledged / perSecond + (performance.now() - ended) / 1_000),
    microseconds: ((processSeconds(server.pid) - processor) * 1e6) / acknowledged,
    serving: (((await servingSeconds(server)) - serving) * 1e6) / acknowledged,
  };
}

await runBenchmark({
  description: `Compares HTTP announces to a private tracker with those to an open one, and those by HTTPS with nginx and opentracker.
One instance runs on one core, with all its threads.
Each private announce has new counters, and is answered after the disk has it. The time that the tables need afterwards counts too.`,
  options: {
    peers: option(POSITIVE_COUNT, 100_000, 'registered peers'),
    users: option(POSITIVE_COUNT, 10_000, 'users to whom they belong'),
    connections: option(POSITIVE_COUNT, 512, 'announces in flight'),
    rounds: option(POSITIVE_COUNT, 3, 'interleaved rounds'),
    seconds: option(POSITIVE, 5, 'of each measurement'),
    'https-rate': option(POSITIVE_COUNT, 300, 'announces per second by HTTPS; the clients need about 2 ms for each'),
    certificate: CERTIFICATE_OPTION,
    data: DATA_OPTION,
  },
  async run({ peers, users, connections, rounds, seconds, data, ...https }, report) {
    const certificate = createCertificate(https.certificate);
    const population = { peers, hashes: Math.max(1, Math.round(peers / SWARM_SIZE)) };
    const loads = {
      open: { seconds, connections },
      private: { seconds, connections, users },
      'wrong passkeys': { seconds: seconds / 2, connections, users, hasWrongKeys: true },
    };
    moveToLoadCpu();
    const server = await swarmkeeper.start({
      population,
      directory: scratchFolder(data),
      port: 0,
      args: tlsArgs(certificate),
    });
    const results: Record<string, Figures[]> = { open: [], private: [], 'wrong passkeys': [] };
    try {
      await runLoad('arrivals', server, population);
      await addUsers(server.port, users);
      // Compiles the code, and gives the peers their baselines.
      await measure(server, population, loads.private);
      for (let round = 0; round < rounds; round++) {
        for (const [name, load] of Object.entries(loads)) results[name].push(await measure(server, population, load));
      }
      reportRounds(report, results);
      const load = { population, users, certificate, seconds, rounds, perSecond: https['https-rate'] };
      await comparePrivateHttps(server, { ...load, tablesCaughtUp: () => tablesCaughtUp(server) }, report);
    } finally {
      await server.stop();
    }
  },
});

function reportRounds(report: Report, results: Record<string, Figures[]>): void {
  const of = (name: string, figure: keyof Figures) => median(results[name].map((each) => each[figure]));
  const rows = Object.entries(results).map(([name, rounds]) => [
    name,
    format(of(name, 'perSecond'), 0),
    format(of(name, 'microseconds'), 1),
    format(of(name, 'serving'), 1),
    rounds.map(({ perSecond }) => format(perSecond, 0)).join('  '),
  ]);
  report.table([['by HTTP', 'per second', 'µs each', 'of the serve thread', 'rounds'], ...rows]);
  report.atLeast('private / open rate', 0.7, of('private', 'perSecond') / of('open', 'perSecond'));
  const costOfWrong = of('wrong passkeys', 'microseconds') / of('private', 'microseconds');
  report.atMost('cost of a wrong / a right passkey', 1, costOfWrong);
}
