/** The folders of the benchmark, and what happens to them. All data is random, so none of it can be compressed. */
import { randomBytes } from 'node:crypto';
import {
  appendFileSync,
  closeSync,
  copyFileSync,
  ftruncateSync,
  mkdirSync,
  openSync,
  readFileSync,
  renameSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import type { Change } from './stage.ts';

export const KIB = 1024;
export const MIB = 1024 * KIB;
export const IMAGE = 'disk.img';
const SMALL_BYTES = 4 * KIB;
const FILES_PER_FOLDER = 200;

const photos = (folder: string) => Array.from({ length: 128 }, (_, i) => `${folder}/${i}.jpg`);

/** 8 MiB of photos and a video of 8 MiB. */
export const trip: Change = (folder) => [
  ...write(photos('photos'), 64 * KIB)(folder),
  ...write(['video.mp4'], 8 * MIB)(folder),
];

export const renamePhotos: Change = (folder) => {
  renameSync(join(folder, 'photos'), join(folder, 'pictures'));
  return [...photos('pictures'), 'photos'];
};

export const copyVideo: Change = (folder) => {
  copyFileSync(join(folder, 'video.mp4'), join(folder, 'video-copy.mp4'));
  return ['video-copy.mp4'];
};

export const insertByte: Change = (folder) => {
  const path = join(folder, 'video.mp4');
  writeFileSync(path, Buffer.concat([Buffer.of(1), readFileSync(path)]));
  return ['video.mp4'];
};

/** 128 MiB with two runs of data of 1 MiB each. */
export const addImage: Change = (folder) => {
  const file = openSync(join(folder, IMAGE), 'w');
  ftruncateSync(file, 128 * MIB);
  for (const at of [0, 64 * MIB]) writeSync(file, randomBytes(MIB), 0, MIB, at);
  closeSync(file);
  return [IMAGE];
};

/** Its name comes before all others, so in an ordinary torrent its length moves them all. */
export const longerNote: Change = (folder) => {
  appendFileSync(join(folder, 'a-note.txt'), 'another line\n');
  return ['a-note.txt'];
};

/** Writes `count` of a folder's `total` small files, evenly spread. */
export function smallFiles(count: number, total: number, bytes = SMALL_BYTES): Change {
  const numbers = Array.from({ length: count }, (_, i) => Math.floor(((i + 0.5) * total) / count));
  return write(
    numbers.map((number) => `part-${Math.floor(number / FILES_PER_FOLDER)}/file-${number}.dat`),
    bytes,
  );
}

export function write(paths: readonly string[], bytes: number): Change {
  return (folder) => {
    for (const each of new Set(paths.map((path) => dirname(path)))) mkdirSync(join(folder, each), { recursive: true });
    for (const path of paths) writeFileSync(join(folder, path), randomBytes(bytes));
    return paths;
  };
}
