import assert from 'node:assert/strict';
import { join } from 'node:path';
import { findProgram, missingPrograms } from '../harness/programs.ts';
import { RunningProcess } from '../harness/running-process.ts';
import { bareEnvironment, type ClientProgram, PATIENCE_MS } from './client.ts';
import { slowly } from './slowly.ts';

/** Exit code if it is stopped before the download is complete. */
const UNFINISHED = 7;
/** Longer than any test. */
const SEED_MINUTES = 60;
/** The name of the only download in calls. */
const GID = '0000000000000001';

/** aria2c, with one process for each torrent. It never scrapes. */
export const aria2: ClientProgram = {
  name: 'aria2',

  missing: () => missingPrograms('aria2c'),

  cannot({ protocol, family }) {
    if (protocol === 'udp' && family === 6) return 'aria2 supports UDP trackers only over IPv4';
    return undefined;
  },

  ignoresPeers: () => false,

  scrapes: () => false,

  needsName: () => false,

  async start({ host, port, metainfoPath, downloadFolder, homeFolder, certificate, announcesOften }) {
    const args = [
      '--no-conf',
      `--dir=${downloadFolder}`,
      `--interface=${host}`,
      `--listen-port=${port}`,
      // UDP trackers work only with the DHT on. It has no effect here: it knows no node and does not look up private torrents.
      '--enable-dht=true',
      '--enable-dht6=false',
      `--dht-listen-port=${port}`,
      `--dht-file-path=${join(homeFolder, 'dht.dat')}`,
      '--bt-enable-lpd=false',
      '--enable-peer-exchange=false',
      '--check-integrity=true',
      '--file-allocation=none',
      '--enable-rpc=true',
      `--rpc-listen-port=${port + 1}`,
      '--seed-ratio=0',
      `--seed-time=${SEED_MINUTES}`,
      '--summary-interval=0',
      '--show-console-readout=false',
      ...(certificate === undefined ? [] : [`--ca-certificate=${certificate}`]),
      ...(announcesOften ? ['--bt-tracker-interval=1'] : []),
      `--gid=${GID}`,
      metainfoPath,
    ];
    const process = new RunningProcess(findProgram('aria2c')!, args, { env: bareEnvironment(homeFolder) });
    const call = (method: string) => callJsonRpc(port + 1, method);
    const status = () => call('tellStatus') as Promise<Status>;
    const stop = async () => {
      process.kill('SIGINT');
      const { code, stdout, stderr } = await process.ended();
      assert.ok(code === 0 || code === UNFINISHED, `aria2 ended with ${code}:\n${stdout}${stderr}`);
    };
    return {
      process,
      controls: {
        bytesDone: async () => Number((await status()).completedLength),
        pause: async () => void (await call('pause')),
        async resume() {
          // A pause is not complete until the tracker has answered. Only force ends that wait.
          await call('forcePauseAll');
          await process.until('aria2 has paused', async () => (await status()).status === 'paused');
          await call('unpause');
        },
        async announce() {},
        quit: stop,
      },
      async complete() {
        const isSeeder = async () => (await status()).seeder === 'true';
        await process.until('aria2 completes the download', slowly(isSeeder), PATIENCE_MS);
      },
      stop,
    };
  },
};

interface Status {
  readonly status: string;
  readonly completedLength: string;
  readonly seeder?: string;
}

async function callJsonRpc(rpcPort: number, method: string): Promise<unknown> {
  const response = await fetch(`http://127.0.0.1:${rpcPort}/jsonrpc`, {
    method: 'POST',
    headers: { Connection: 'close' },
    body: JSON.stringify({ jsonrpc: '2.0', id: '', method: `aria2.${method}`, params: [GID] }),
  });
  const { result, error } = (await response.json()) as { result?: unknown; error?: { message: string } };
  if (error !== undefined) throw new Error(`aria2's ${method} failed: ${error.message}`);
  return result;
}
