// A program that writes slowly, such as a download, leaves pauses that look like the end of its work. Linux shows that
// it still has the file open. Other systems do not, and programs of other users or machines are invisible everywhere.

import { readFileSync, readlinkSync } from 'node:fs';
import { realpath, stat } from 'node:fs/promises';
import { basename, join, sep } from 'node:path';
import { descriptors } from '../../../peer/disk/file-holders.ts';
import { orNothing } from '../../../peer/disk/system-errors.ts';
import { fileIn } from '../../../peer/disk/tree/found-files.ts';
import type { Source } from '../../../peer/disk/tree/source.ts';
import type { Clock } from '../../../runtime/clock.ts';

/** `/proc` is in memory, so it is read without threads, for this long at a time. */
const SLICE_MS = 5;
const ACCESS_MODE = 0o3;
/** Vim keeps this file open for as long as the user edits. */
const SWAP_FILE = /^\..*\.sw[a-p]$/;

/**
 * Returns the files of a source that a program has open for writing: each path, and whether it is the output of this
 * process.
 * @param withinMs files that have not changed for this long do not count: a database is always open. Our output always
 * counts, because each version adds a line to it
 * @param clock the one that the times of the files come from
 */
export async function filesBeingWritten(source: Source, withinMs: number, clock: Clock): Promise<Map<string, boolean>> {
  const found = new Map<string, boolean>();
  if (process.platform !== 'linux') return found;
  const top = join(source.folder, source.name);
  const real = await realpath(top).catch(() => top);
  for await (const { file, isOutput } of openForWriting(real, clock)) {
    const path = file.slice(real.length + 1);
    if (SWAP_FILE.test(basename(path)) || !fileIn(source.files, path)) continue;
    const stats = await stat(file).catch(() => undefined);
    if (isOutput || (stats && Math.abs(clock.unixMs() - stats.ctimeMs) < withinMs))
      found.set(path, found.get(path) || isOutput);
  }
  return found;
}

/** Processes end and close files at any time, and those of other users cannot be read. @param top without links */
async function* openForWriting(top: string, clock: Clock): AsyncGenerator<{ file: string; isOutput: boolean }> {
  let untilMs = clock.now() + SLICE_MS;
  for (const { pid, fd, link } of descriptors()) {
    if (clock.now() > untilMs) {
      await new Promise<void>((resolve) => clock.soon(resolve));
      untilMs = clock.now() + SLICE_MS;
    }
    const file = orNothing(() => readlinkSync(link));
    if (file !== top && !file?.startsWith(top + sep)) continue;
    const flags = /^flags:\s*(\d+)$/m.exec(orNothing(() => readFileSync(`/proc/${pid}/fdinfo/${fd}`, 'utf8')) ?? '');
    const isOutput = Number(pid) === process.pid && (fd === '1' || fd === '2');
    if (flags && Number.parseInt(flags[1], 8) & ACCESS_MODE) yield { file, isOutput };
  }
}
