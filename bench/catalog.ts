/** The benchmarks, as `npm run bench` knows them. Each is the file of its name in this folder. */
import { UsageError } from './runner/options.ts';

export interface Choice {
  readonly name: string;
  /** The benchmark's own arguments. */
  readonly args: readonly string[];
}

/** One line for each benchmark, by name. */
type Summaries = Readonly<Record<string, string>>;

const DEFAULT_NAME = 'tracker';

const GROUPS: Readonly<Record<string, Summaries>> = {
  Everything: {
    survey: 'every command, route, page and library call, beside a rival',
  },
  'One tracker': {
    tracker: 'announces per second, memory and restart, against opentracker',
    public: "a public tracker's load, against opentracker and aquatic",
    private: 'the cost of passkeys, counters and HTTPS',
    websocket: 'WebTorrent offers per second, and memory per socket',
    capacity: 'memory, disk writes and restart with millions of peers',
    cost: 'CPU time, memory and disk writes per day, at three sizes',
  },
  'A cluster': {
    failover: 'downtime when the master fails, against etcd',
    cluster: 'announces per second, and the time to join or restart',
    replication: 'CPU time and disk writes per change, against etcd',
    publish: 'many published torrents, and their visitors, against nginx',
    'power-cut': 'how soon real clients find a seeder after a power cut',
  },
  'The peer': {
    transfer: 'one large download, against libtorrent',
    crowd: 'a file or folder to many machines, wired or on Wi-Fi',
    url: '16 machines get the same URL, against curl',
    folders: 'following a folder, against rsync and Syncthing',
    contents: 'a peer with thousands of finished torrents, against libtorrent',
  },
};

const NAMES: readonly string[] = Object.values(GROUPS).flatMap((summaries) => Object.keys(summaries));

/**
 * Returns undefined if the user asked for the list.
 * @throws UsageError if the name is unknown
 */
export function chooseBenchmark(args: readonly string[]): Choice | undefined {
  const [first = DEFAULT_NAME, ...rest] = args;
  if (first === '--help' || first === '-h') return undefined;
  if (first.startsWith('-')) return { name: DEFAULT_NAME, args };
  if (NAMES.includes(first)) return { name: first, args: rest };
  throw new UsageError(`no benchmark is named '${first}'. List them with: npm run bench -- --help`);
}

export function listBenchmarks(): string {
  const width = Math.max(...NAMES.map((name) => name.length));
  const lines = ['usage: npm run bench -- NAME [options]', ''];
  for (const [title, summaries] of Object.entries(GROUPS)) {
    const rows = Object.entries(summaries).map(([name, summary]) => `  ${name.padEnd(width)}  ${summary}`);
    lines.push(`${title}:`, ...rows, '');
  }
  lines.push(
    `The default is ${DEFAULT_NAME}. For the options of one: npm run bench -- NAME --help`,
    'bench/README.md has the results.',
  );
  return lines.join('\n');
}
