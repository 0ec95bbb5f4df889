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
  'One tracker': {
    tracker: 'announces per second, memory and restart, against opentracker',
    public: "a public tracker's load, against opentracker and aquatic",
    private: 'the cost of passkeys, counters and HTTPS',
    websocket: 'WebTorrent offers per second, and memory per socket',
    capacity: 'memory, disk writes and restart with millions of peers',
    cost: 'CPU time, memory and disk writes per day, at three sizes',
    tables: 'changes per second that the SQLite tables sustain',
  },
  'A cluster': {
    failover: 'downtime when the master fails, against etcd',
    cluster: 'announces per second, and the time to join or restart',
    replication: 'CPU time and disk writes per change, against etcd',
    publish: 'many published torrents, and their visitors, against nginx',
    overload: 'what clients notice of a flood of TLS handshakes',
    'one-address': 'downtime behind an address that keepalived moves',
    'power-cut': 'how soon real clients find a seeder after a power cut',
  },
  Files: {
    transfer: 'one large download, against other BitTorrent clients',
    'one-file': 'one file to one machine, against scp and croc',
    crowd: 'a file or folder to many machines, wired or on Wi-Fi',
    swarm: 'one file to 30 machines on slow links, against other clients',
    send: 'the time from typing `share --to all` until data arrives',
    torrents: 'failing trackers, and 1,000 torrents, against libtorrent',
    url: '16 machines get the same URL, against curl',
  },
  Folders: {
    trees: 'sending and updating a folder, against rsync',
    folders: 'following a folder, against rsync and Syncthing',
    manifests: 'how long the worst manifests block a peer',
  },
  Networks: {
    nearby: '`get` without a tracker, and through firewalls',
    wifi: 'finding files and machines when multicast is slow and lossy',
    utp: 'uTP against TCP on bad networks',
  },
  Other: {
    contents: 'a peer with thousands of finished torrents, against libtorrent',
    pages: "frames per second of a peer's pages",
    preview: 'the preview of a folder with 100,000 files',
    release: 'CPU time and memory of the main jobs, against the last release',
  },
};

export const NAMES: readonly string[] = Object.values(GROUPS).flatMap((summaries) => Object.keys(summaries));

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
