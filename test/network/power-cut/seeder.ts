import { hash, randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { encode } from '../../../src/bittorrent/bencode.ts';
import { parseInfoHash } from '../../../src/bittorrent/info-hash.ts';
import { encodeMetainfo } from '../../../src/bittorrent/metainfo-create.ts';
import type { Seat } from '../../peer-clients/other-client.ts';
import { apiAt, TRACKER_PORT } from './cluster.ts';

const PIECE_BYTES = 16_384;

/** A file of one piece, with its torrent. */
export interface SmallFile {
  readonly name: string;
  readonly bytes: Buffer;
  /** The bencoded info dictionary. */
  readonly info: Uint8Array;
  readonly sha1: string;
}

export function randomFile(isPrivate: boolean): SmallFile {
  const name = randomBytes(8).toString('hex');
  const bytes = randomBytes(PIECE_BYTES);
  const fields = { length: bytes.length, name, 'piece length': PIECE_BYTES, pieces: hash('sha1', bytes, 'buffer') };
  const info = encode(isPrivate ? { ...fields, private: 1 } : fields);
  return { name, bytes, info, sha1: hash('sha1', info) };
}

/** Seeds the files with our peer, which knows only one instance. Resolves when that instance lists them all. */
export async function seed(
  files: readonly SmallFile[],
  trackerHost: string,
  seat: Seat,
  launcher: string,
): Promise<void> {
  const { homeFolder } = seat;
  const trackers = [[`udp://${trackerHost}:${TRACKER_PORT}/announce`]];
  const torrents = files.map(({ name, bytes, info }) => {
    const path = join(homeFolder, name);
    writeFileSync(path, bytes);
    writeFileSync(`${path}.torrent`, encodeMetainfo(info, { trackers }));
    return `${path}.torrent`;
  });
  const seeder = seat.run(launcher, ['get', ...torrents, '-o', homeFolder, '--no-local-discovery', '--json']);
  for (const { sha1 } of files) {
    const isListed = async () => (await apiAt(trackerHost).content(parseInfoHash(sha1)))?.seeders === 1;
    await seeder.until('the tracker lists the seeder', isListed);
  }
}
