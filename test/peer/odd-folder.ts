import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { lstatSync, mkdirSync, readlinkSync, symlinkSync, truncateSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const WRITTEN = new Date('2020-02-02T02:02:02Z');

/** Writes a folder that has more than a torrent can describe: a link, an empty folder, a hole, and an old private file. */
export function writeOddFolder(path: string): void {
  mkdirSync(join(path, 'empty'), { recursive: true });
  writeFileSync(join(path, 'notes.txt'), randomBytes(50_000), { mode: 0o600 });
  utimesSync(join(path, 'notes.txt'), WRITTEN, WRITTEN);
  writeFileSync(join(path, 'disk.img'), randomBytes(100_000));
  truncateSync(join(path, 'disk.img'), 2 ** 21);
  symlinkSync('notes.txt', join(path, 'latest'));
}

/** Checks those parts of a copy of the folder that only its manifest has. */
export function assertManifestApplied(path: string): void {
  const { mode, mtime } = lstatSync(join(path, 'notes.txt'));
  assert.deepEqual([mode & 0o777, mtime], [0o600, WRITTEN], path);
  assert.equal(readlinkSync(join(path, 'latest')), 'notes.txt');
  assert.ok(lstatSync(join(path, 'empty')).isDirectory());
}
