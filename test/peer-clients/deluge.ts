import { readFile, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { findProgram, missingPrograms, SYSTEM_PYTHON } from '../harness/programs.ts';
import type { OtherProgram } from './other-client.ts';

const SCRIPT = join(import.meta.dirname, 'deluge-rpc.py');
const [USER, PASSWORD] = ['test', 'test'];
/** Permission to do everything. */
const ADMIN = 10;
/** Values of `enc_in_policy` and `enc_out_policy`. */
const [ENCRYPTION_REQUIRED, ENCRYPTION_ALLOWED] = [0, 1];

/** deluged, controlled by its RPC. */
export const deluge: OtherProgram = {
  name: 'Deluge',
  missing: () => missingPrograms('deluged'),
  supportsUtp: true,
  makesEmptyFiles: true,
  ownFiles: undefined,
  async start({ port, homeFolder, run }, { insistsOnEncryption = false } = {}) {
    const rpcPort = port + 1;
    const encryption = insistsOnEncryption ? ENCRYPTION_REQUIRED : ENCRYPTION_ALLOWED;
    const settings = {
      random_port: false,
      listen_ports: [port, port],
      enc_in_policy: encryption,
      enc_out_policy: encryption,
    };
    const version = { file: 1, format: 1 };
    await writeFile(join(homeFolder, 'core.conf'), JSON.stringify(version) + JSON.stringify(settings));
    await writeFile(join(homeFolder, 'auth'), `${USER}:${PASSWORD}:${ADMIN}\n`);
    const process = run(findProgram('deluged')!, [
      '--do-not-daemonize',
      '--config',
      homeFolder,
      '--ui-interface=127.0.0.1',
      '--port',
      `${rpcPort}`,
    ]);
    const rpc = run(SYSTEM_PYTHON, [SCRIPT, `${rpcPort}`, USER, PASSWORD], 'pipe');
    await rpc.until('Deluge answers', () => rpc.jsonLines.some(({ event }) => event === 'ready'));
    let lastId = 0;
    const call = async (method: string, ...args: unknown[]) => {
      const id = ++lastId;
      rpc.tell(JSON.stringify({ id, method: `core.${method}`, arguments: args }));
      const { result, error } = await rpc.until('Deluge answers', () => rpc.jsonLines.find((line) => line.id === id));
      if (error !== undefined) throw new Error(`Deluge's ${method} failed: ${error}`);
      return result;
    };
    return {
      process,
      async add({ source, folder }) {
        const options = { download_location: folder };
        if ('magnet' in source) await call('add_torrent_magnet', source.magnet, options);
        else {
          const torrent = await readFile(source.torrent, 'base64');
          await call('add_torrent_file', basename(source.torrent), torrent, options);
        }
      },
      async isComplete(sha1) {
        const { state } = (await call('get_torrent_status', sha1, ['state'])) as { state?: string };
        return state === 'Seeding';
      },
    };
  },
};
