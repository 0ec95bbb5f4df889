/** The clients that the benchmark `torrents` compares. */
import { hash, randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { encode } from '../../src/bittorrent/bencode.ts';
import { encodeMetainfo } from '../../src/bittorrent/metainfo-create.ts';
import { startProgram } from '../program.ts';
import { announced } from '../transfer/events.ts';

export interface NewTorrent {
  readonly tiers: readonly (readonly string[])[];
  readonly isPrivate?: boolean;
  /** True if the client has its file already. */
  readonly isComplete?: boolean;
}

export interface Client extends AsyncDisposable {
  readonly pid: number;
  add(torrent: NewTorrent): Promise<void>;
}

/** @param launcher of a Swarmkeeper; undefined starts libtorrent */
export async function startClient(launcher: string | undefined, folder: string): Promise<Client> {
  const files = join(folder, 'files');
  mkdirSync(files);
  const ours = [
    'peer',
    '--api-port',
    '0',
    '--data',
    join(folder, 'data'),
    '--downloads',
    files,
    '--no-local-discovery',
  ];
  const command: [string, ...string[]] = launcher
    ? [launcher, ...ours, '--json']
    : ['/usr/bin/python3', join(import.meta.dirname, 'libtorrent-client.py'), files];
  const program = await startProgram(command, (child) => announced(child, 'listening'));
  const url = `http://127.0.0.1:${program.ready.apiPort}/api/v1/torrents`;
  let count = 0;
  return {
    pid: program.pid,
    async add({ tiers, isPrivate, isComplete }) {
      const name = `file-${count++}`;
      const bytes = randomBytes(1_000);
      if (isComplete) writeFileSync(join(files, name), bytes);
      const pieces = hash('sha1', bytes, 'buffer');
      const info = { length: bytes.length, name, 'piece length': 16_384, pieces, ...(isPrivate && { private: 1 }) };
      const body = Buffer.from(encodeMetainfo(encode(info), { trackers: tiers }));
      const reply = await fetch(url, { method: 'POST', headers: { 'content-type': 'application/x-bittorrent' }, body });
      const text = await reply.text();
      if (!reply.ok) throw new Error(`the client refused a torrent: ${text}`);
    },
    [Symbol.asyncDispose]: () => program.stop('SIGKILL'),
  };
}
