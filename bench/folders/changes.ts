/** The folders of the benchmark, and what happens to them. All data is random, so none of it can be compressed. */
import { randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Change } from './stage.ts';

export const KIB = 1024;
export const MIB = 1024 * KIB;
const SMALL_BYTES = 4 * KIB;
const FILES_PER_FOLDER = 200;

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
