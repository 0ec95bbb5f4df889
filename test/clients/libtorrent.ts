import { join } from 'node:path';
import { missingLibtorrent, SYSTEM_PYTHON } from '../harness/programs.ts';
import { RunningProcess } from '../harness/running-process.ts';
import { bareEnvironment, type ClientProgram, PATIENCE_MS, type Scrape } from './client.ts';

const SCRIPT = join(import.meta.dirname, 'libtorrent-client.py');

interface Status {
  readonly uploaded: number;
  readonly done: number;
  readonly announcing: boolean;
}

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
    const status = async () => {
      const before = said('status').length;
      process.tell('status');
      return (await process.until('libtorrent tells its status', () => said('status')[before])) as unknown as Status;
    };
    const order = async (command: string) => {
      process.tell(command);
      await status();
    };
    // It would send no `stopped` while it waits for a reply.
    const hasItsReplies = async () => {
      process.tell('postpone');
      await process.until('libtorrent has its replies', async () => !(await status()).announcing);
    };
    return {
      process,
      controls: {
        bytesDone: async () => (await status()).done,
        async pause() {
          await hasItsReplies();
          await order('pause');
        },
        resume: () => order('resume'),
        announce: () => order('announce'),
        async listenAt(newHost, newPort) {
          await order(`listen ${newHost} ${newPort}`);
          return newHost;
        },
        async quit() {
          await hasItsReplies();
          process.tell('end');
          await process.ended();
        },
      },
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
        return (await status()).uploaded;
      },
      async stop() {
        process.tell('pause');
      },
    };
  },
};
