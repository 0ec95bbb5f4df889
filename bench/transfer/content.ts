import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { makeTorrent } from '../../src/peer/store/create-torrent/make-torrent.ts';
import { makeRandomFile } from '../../test/harness/random-file.ts';

/** The content to transfer: one file inside `folder`, and its torrent. All systems get the same one. */
export interface BenchContent {
  readonly name: string;
  readonly bytes: number;
  readonly folder: string;
  readonly torrent: string;
  readonly trackerUrl: string;
}

export async function makeFile(folder: string, bytes: number, trackerUrl: string): Promise<BenchContent> {
  mkdirSync(folder, { recursive: true });
  const name = `${bytes}-bytes`;
  makeRandomFile(join(folder, name), bytes);
  const { metainfo } = await makeTorrent(join(folder, name), { trackers: [[trackerUrl]] });
  const torrent = join(folder, `${name}.torrent`);
  writeFileSync(torrent, metainfo);
  return { name, bytes, folder, torrent, trackerUrl };
}
