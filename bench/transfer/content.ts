import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { makeTorrent } from '../../src/peer/store/create-torrent/make-torrent.ts';
import { makeRandomFile, randomChunks } from '../../test/harness/random-file.ts';

/** The number of small files in total, and in each folder. */
export const SMALL_FILES = 10_000;
const FILES_PER_FOLDER = 100;

/** The content to transfer: one file or folder inside `folder`, and its torrent. All systems get the same one. */
export interface BenchContent {
  readonly name: string;
  readonly bytes: number;
  readonly folder: string;
  readonly torrent: string;
  readonly trackerUrl: string;
  readonly isFolder: boolean;
}

export async function makeFile(folder: string, bytes: number, trackerUrl: string): Promise<BenchContent> {
  mkdirSync(folder, { recursive: true });
  const name = `${bytes}-bytes`;
  makeRandomFile(join(folder, name), bytes);
  return torrentOf({ folder, name, bytes, trackerUrl, isFolder: false });
}

/** The same number of bytes in SMALL_FILES files of equal length. */
export async function makeSmall(folder: string, bytes: number, trackerUrl: string): Promise<BenchContent> {
  const length = Math.floor(bytes / SMALL_FILES);
  for (let first = 0; first < SMALL_FILES; first += FILES_PER_FOLDER) {
    const inside = join(folder, 'small', `folder-${first / FILES_PER_FOLDER}`);
    mkdirSync(inside, { recursive: true });
    for (let i = 0; i < FILES_PER_FOLDER; i++) {
      writeFileSync(join(inside, `file-${i}`), Buffer.concat([...randomChunks(length)]));
    }
  }
  return torrentOf({ folder, name: 'small', bytes: length * SMALL_FILES, trackerUrl, isFolder: true });
}

async function torrentOf(content: Omit<BenchContent, 'torrent'>): Promise<BenchContent> {
  const { folder, name, trackerUrl } = content;
  const { metainfo } = await makeTorrent(join(folder, name), { trackers: [[trackerUrl]] });
  const torrent = join(folder, `${name}.torrent`);
  writeFileSync(torrent, metainfo);
  return { ...content, torrent };
}
