import { randomBytes } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { findProgram, missingPrograms } from '../harness/programs.ts';
import { RunningProcess } from '../harness/running-process.ts';
import {
  bareEnvironment,
  type ClientProgram,
  type ClientTask,
  type Controls,
  PATIENCE_MS,
  type Scrape,
  type Transport,
} from './client.ts';
import { slowly } from './slowly.ts';
import { TransmissionRpc } from './transmission-rpc.ts';

/** transmission-daemon, controlled by its RPC. Runs one process for each torrent. */
export const transmission: ClientProgram = {
  name: 'Transmission',

  missing: () => missingPrograms('transmission-daemon'),

  cannot: () => undefined,

  // Version 3 always reads six bytes per peer in a UDP reply, which is the length of an IPv4 address and port.
  ignoresPeers: isUdpOverIPv6,

  // It scrapes within seconds of an announce if the reply lacks the number of completed downloads, as UDP replies do.
  scrapes: ({ protocol }) => protocol === 'udp',

  // Version 3 reads everything before the first colon as the host of a UDP tracker.
  needsName: isUdpOverIPv6,

  async start(task) {
    const { homeFolder } = task;
    const rpcPort = task.port + 1;
    await writeFile(join(homeFolder, 'settings.json'), JSON.stringify(settings(task, rpcPort)));
    const args = ['--foreground', '--config-dir', homeFolder];
    const env = {
      ...bareEnvironment(homeFolder),
      ...(task.certificate !== undefined && { CURL_CA_BUNDLE: task.certificate }),
    };
    const process = new RunningProcess(findProgram('transmission-daemon')!, args, { env });
    const rpc = new TransmissionRpc(rpcPort);
    await process.until('Transmission answers', () => rpc.call('session-get', { fields: ['version'] }));
    const metainfo = await readFile(task.metainfoPath, 'base64');
    const added = await rpc.call('torrent-add', { metainfo, paused: false });
    if ('torrent-duplicate' in added) await rpc.call('torrent-start', {});
    return {
      process,
      controls: controlsOf(process, rpc, task.host),
      async complete() {
        await process.until(
          'Transmission completes the download',
          slowly(() => isSeeder(rpc)),
          PATIENCE_MS,
        );
      },
      async scrape() {
        return process.until(
          'Transmission scrapes',
          slowly(async () => lastScrape(await rpc.torrent('trackerStats'))),
        );
      },
      // Version 3 counts the 13 bytes before each block too.
      async uploaded() {
        return (await rpc.torrent('uploadedEver')).uploadedEver as number;
      },
      async stop() {
        await rpc.call('torrent-stop', {});
      },
    };
  },
};

function controlsOf(process: RunningProcess, rpc: TransmissionRpc, host: string): Controls {
  const call = async (method: string, args = {}) => void (await rpc.call(method, args));
  const setStatus = async (method: string, ...expected: number[]) => {
    await call(method);
    await process.until(`${method} has its effect`, async () =>
      expected.includes((await rpc.torrent('status')).status as number),
    );
  };
  return {
    bytesDone: async () => (await rpc.torrent('haveValid')).haveValid as number,
    pause: () => setStatus('torrent-stop', STOPPED),
    resume: () => setStatus('torrent-start', DOWNLOADING, SEEDING),
    announce: () => call('torrent-reannounce'),
    async listenAt(_, port) {
      await call('session-set', { 'peer-port': port });
      return host;
    },
    // It chooses the peers of all torrents every ten seconds, and whenever a torrent starts. This one has no source at all.
    async choosePeers() {
      const ids = [randomBytes(20).toString('hex')];
      await call('torrent-add', { filename: `magnet:?xt=urn:btih:${ids[0]}` });
      await call('torrent-start-now', { ids });
      await call('torrent-remove', { ids });
    },
    async quit() {
      process.kill('SIGTERM');
      await process.ended();
    },
  };
}

function isUdpOverIPv6({ protocol, family }: Transport): boolean {
  return protocol === 'udp' && family === 6;
}

/** Values of a torrent's `status`. */
const [STOPPED, DOWNLOADING, SEEDING] = [0, 4, 6];

function settings({ host, port, downloadFolder }: ClientTask, rpcPort: number): Record<string, unknown> {
  return {
    // Set only one of the two. Once an IPv4 address is set, HTTP announces always use it, even to IPv6 trackers.
    [isIP(host) === 6 ? 'bind-address-ipv6' : 'bind-address-ipv4']: host,
    'peer-port': port,
    'rpc-bind-address': '127.0.0.1',
    'rpc-port': rpcPort,
    'download-dir': downloadFolder,
    'dht-enabled': false,
    'lpd-enabled': false,
    'pex-enabled': false,
    'utp-enabled': false,
    'port-forwarding-enabled': false,
    'rename-partial-files': false,
  };
}

async function isSeeder(rpc: TransmissionRpc): Promise<boolean> {
  const { status, leftUntilDone } = await rpc.torrent('status', 'leftUntilDone');
  return status === SEEDING && leftUntilDone === 0;
}

interface TrackerStats {
  readonly lastScrapeSucceeded: boolean;
  readonly seederCount: number;
  readonly leecherCount: number;
  /** With UDP, only a scrape provides this. */
  readonly downloadCount: number;
}

function lastScrape({ trackerStats }: Record<string, unknown>): Scrape | undefined {
  const [stats] = trackerStats as TrackerStats[];
  if (!stats.lastScrapeSucceeded) return undefined;
  return { seeders: stats.seederCount, leechers: stats.leecherCount, completed: stats.downloadCount };
}
