/** Measures a catalogue without announces: memory, the latency of its public routes, and the time to copy it. */
import { setTimeout as delay } from 'node:timers/promises';
import { type ClusterNames, newClusterNames, settled } from '../instances.ts';
import { median } from '../median.ts';
import { emptyBytes, MIB, memoryBytes, watchMemory } from '../memory-use.ts';
import type { Report } from '../runner/report.ts';
import { format } from '../table.ts';
import { compareWithNginx } from './against-nginx.ts';
import { type Catalogue, Publisher } from './publisher.ts';

interface Options extends Catalogue {
  readonly parts: ReadonlySet<string>;
  readonly seconds: number;
}

const SAMPLES = 20;
/** An instance returns most freed memory within this time. V8 collects the rest in steps, for about a minute. */
const REST_MS = 15_000;

export async function measureAlone(options: Options, report: Report): Promise<void> {
  const names = newClusterNames();
  const publisher = await Publisher.start({ name: 'first', names, expect: 1 });
  try {
    if (options.parts.has('size')) await measureSize(publisher, names, options, report);
    else await publisher.fill(options);
    if (options.parts.has('downloads')) await compareWithNginx(publisher, options.seconds, report);
  } finally {
    await publisher.instance.stop('SIGKILL');
  }
}

async function measureSize(publisher: Publisher, names: ClusterNames, options: Options, report: Report) {
  const { pid } = publisher.instance;
  await publisher.instance.view();
  const empty = await emptyBytes(pid);
  using memory = watchMemory(pid);
  const beganAt = performance.now();
  await publisher.fill(options);
  const perSecond = options.torrents / ((performance.now() - beganAt) / 1_000);
  const latencies = await measureLatencies(publisher);
  await delay(REST_MS);
  const more = (memoryBytes(pid, 'private') - empty) / MIB;
  report.table([
    [`${format(options.torrents, 0)} torrents of ${format(options.bytes, 0)} bytes`, ''],
    ['published per second', format(perSecond, 0)],
    ['more memory than an empty instance, MiB', format(more, 0)],
    ['the same at its peak', format((memory.peakBytes() - empty) / MIB, 0)],
  ]);
  report.atMost('more memory, MiB', 50, more);
  const rows = Object.entries(latencies).map(([what, ms]) => [what, format(median(ms), 1), format(Math.max(...ms), 1)]);
  report.table([['latency, ms', 'median', 'slowest'], ...rows]);
  for (const [what, ms] of Object.entries(latencies)) report.atMost(`${what}, median latency in ms`, 50, median(ms));

  const smallNames = newClusterNames();
  const small = await Publisher.start({ name: 'first', names: smallNames, expect: 1 });
  await small.fill({ ...options, torrents: Math.ceil(options.torrents / 10) });
  const tenth = await copySeconds(small, smallNames);
  await small.instance.stop('SIGKILL');
  const whole = await copySeconds(publisher, names);
  report.table([
    ['a new instance serves the catalogue after', 's'],
    ['a tenth of the torrents', format(tenth, 1)],
    ['all', format(whole, 1)],
  ]);
  report.atMost('time to copy ten times the torrents', 10, whole / tenth);
}

/** Each page and each search is new to the instance. The first request also loads the code. */
async function measureLatencies({ url, sha1s }: Publisher): Promise<Record<string, number[]>> {
  const time = async (pathOf: (sample: number) => string, status: number, headers = {}): Promise<number[]> => {
    const all: number[] = [];
    for (let sample = 0; sample < SAMPLES; sample++) {
      const beganAt = performance.now();
      const reply = await fetch(`${url}/torrents/${pathOf(sample)}`, { headers });
      await reply.bytes();
      if (reply.status !== status) throw new Error(`${reply.url} has status ${reply.status}`);
      all.push(performance.now() - beganAt);
    }
    return all;
  };
  const page = await time((sample) => `?page=${1 + Math.floor((sample * sha1s.length) / 50 / SAMPLES)}&${sample}`, 200);
  const search = await time((sample) => `?search=maxi+${sample}`, 200);
  const feed = await fetch(`${url}/torrents/feed.xml`);
  await feed.bytes();
  const unchanged = await time(() => 'feed.xml', 304, { 'if-none-match': feed.headers.get('etag')! });
  return { 'a page': page, 'a search': search, 'an unchanged feed': unchanged };
}

async function copySeconds({ instance, sha1s }: Publisher, names: ClusterNames): Promise<number> {
  const beganAt = performance.now();
  const added = await Publisher.start({ name: 'second', names, expect: 3 });
  try {
    await settled([instance, added.instance]);
    // The instance answers once its tables have the torrent.
    const reply = await fetch(`${added.url}/torrents/${sha1s.at(-1)}.torrent`);
    if (!reply.ok) throw new Error(`the new instance lacks a torrent: ${await reply.text()}`);
    return (performance.now() - beganAt) / 1_000;
  } finally {
    await added.instance.stop();
  }
}
