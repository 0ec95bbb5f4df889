/** The programs that seed many finished torrents. All traffic stays on loopback. */
import { execFile } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { type Program, startProgram } from '../program.ts';
import { announced } from '../transfer/events.ts';

export interface SeederFolders {
  /** The program's own data. */
  readonly home: string;
  /** Two folders side by side: the torrent files, and their complete files. */
  readonly torrents: string;
  readonly files: string;
}

export interface Seeder {
  readonly name: string;
  /** Starts it with the torrents of its earlier runs. Resolves when it takes commands. */
  start(folders: SeederFolders): Promise<Program<unknown>>;
  /** Tells the running program to add all torrent files. */
  add(program: Program<unknown>, folders: SeederFolders): Promise<void>;
}

const LOOPBACK = ['--host', '127.0.0.1', '--interface', '127.0.0.1'];

export function swarmkeeperSeeder(launcher: string): Seeder {
  return {
    name: 'swarmkeeper',
    start: ({ home }) =>
      startProgram([launcher, 'peer', '--api-port', '0', '--data', home, ...LOOPBACK, '--json'], listens),
    async add(_, { home, torrents, files }) {
      const words = ['get', ...readdirSync(torrents), '-o', files, '--background', '--data', home];
      await promisify(execFile)(launcher, words, { cwd: torrents, maxBuffer: Number.POSITIVE_INFINITY });
    },
  };
}

export const LIBTORRENT: Seeder = {
  name: 'libtorrent',
  // Debian's package of the bindings is made for this Python.
  start: ({ home, torrents }) =>
    startProgram(['/usr/bin/python3', join(import.meta.dirname, 'libtorrent-peer.py'), home], listens, {
      cwd: torrents,
    }),
  add: async (program) => program.kill('SIGUSR1'),
};

function listens(child: Parameters<typeof announced>[0]) {
  return announced(child, 'listening');
}
