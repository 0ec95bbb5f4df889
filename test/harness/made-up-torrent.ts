import { hash, randomBytes } from 'node:crypto';
import { type BencodeInput, encode } from '../../src/bittorrent/bencode.ts';

const PIECE_LENGTH = 1 << 18;

export interface MadeUpTorrent {
  readonly name: string;
  readonly size: number;
  readonly file: Uint8Array<ArrayBuffer>;
  readonly info: Uint8Array;
  readonly sha1: string;
  readonly infoHash: Uint8Array;
}

/**
 * Returns a valid torrent file for data that does not exist.
 * @param bytes about the length of the file
 * @param fields beside `info`
 */
export function madeUpTorrent(name: string, bytes = 20, fields: Record<string, BencodeInput> = {}): MadeUpTorrent {
  const pieces = Math.ceil(bytes / 20);
  const size = pieces * PIECE_LENGTH;
  const info = { name, length: size, 'piece length': PIECE_LENGTH, pieces: randomBytes(20 * pieces) };
  const sha1 = hash('sha1', encode(info));
  const file = new Uint8Array(encode({ ...fields, info }));
  return { name, size, file, info: encode(info), sha1, infoHash: Uint8Array.fromHex(sha1) };
}
