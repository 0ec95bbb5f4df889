import { join } from 'node:path';
import { missingLibtorrent, SYSTEM_PYTHON } from '../harness/programs.ts';
import { RunningProcess } from '../harness/running-process.ts';
import { bareEnvironment, type ClientProgram, PATIENCE_MS, type Scrape } from './client.ts';

const SCRIPT = join(import.meta.dirname, 'libtorrent-client.py');

/** Cached, because the check starts Python. */
let missing: string | false | undefined;

/** libtorrent, the library of qBittorrent and Deluge, in a small Python script. Runs one process for each torrent. */
export const libtorrent: ClientProgram = {
  name: 'libtorrent',

  missing: () => (missing ??= missingLibtorrent()),

  cannot: () => undefined,

  ignoresPeers: () => false,

  scrapes: () => true,

  needsName: () => false,

  async start({ host, port, metainfoPath, downloadFolder, homeFolder, certificate }) {
    const args = [SCRIPT, host, String(port), metainfoPath, downloadFolder];
    // OpenSSL reads this variable.
    const env = { ...bareEnvironment(homeFolder), ...(certificate !== undefined && { SSL_CERT_FILE: certificate }) };
    const process = new RunningProcess(SYSTEM_PYTHON, args, { env, stdin: 'pipe' });
    const said = (event: string) => process.jsonLines.filter((line) => line.event === event);
    return {
      process,
      async complete() {
        await process.until('libtorrent completes the download', () => said('complete').length > 0, PATIENCE_MS);
      },
      async scrape() {
        const before = said('scraped').length;
        process.tell('scrape');
        const answer = await process.until('libtorrent scrapes', () => said('scraped')[before]);
        const { event: _, ...scrape } = answer;
        return scrape as unknown as Scrape;
      },
      // By UDP, libtorrent waits at least a minute between announces, whatever interval the tracker returns.
      announceAgain() {
        process.tell('announce');
      },
      async uploaded() {
        const before = said('uploaded').length;
        process.tell('uploaded');
        return (await process.until('libtorrent tells its count', () => said('uploaded')[before])).bytes as number;
      },
      async stop() {
        process.tell('pause');
      },
    };
  },
};
