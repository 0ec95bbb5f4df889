import { createHash, randomBytes } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type BencodeInput, decodeDictionary, encode } from '../../../src/bittorrent/bencode.ts';
import { PIECE_BYTES } from '../../peer-clients/contents.ts';
import { writeTorrents } from '../../peer-clients/torrents.ts';

export { PIECE_BYTES };

/** A file of random bytes, with a private torrent that libtorrent made. */
export interface Content {
  readonly name: string;
  readonly bytes: Buffer;
  /** The info-hash. A hybrid torrent has a second one: the first 20 bytes of its SHA-256. */
  readonly hashes: readonly string[];
  metainfo(announceUrl: string): Uint8Array;
}

export async function makeContent(folder: string, pieces: number, format: 'v1' | 'hybrid'): Promise<Content> {
  const name = `${randomBytes(4).toString('hex')}.bin`;
  const bytes = randomBytes(pieces * PIECE_BYTES);
  await writeFile(join(folder, name), bytes);
  const [path] = await writeTorrents([join(folder, name)], { folder, trackers: [], format, isPrivate: true });
  const torrent = decodeDictionary(await readFile(path));
  const info = encode(torrent.get('info')!);
  const algorithms = format === 'hybrid' ? ['sha1', 'sha256'] : ['sha1'];
  return {
    name,
    bytes,
    hashes: algorithms.map((algorithm) => createHash(algorithm).update(info).digest('hex').slice(0, 40)),
    metainfo: (announceUrl) => encode(new Map<string, BencodeInput>([...torrent, ['announce', announceUrl]])),
  };
}
