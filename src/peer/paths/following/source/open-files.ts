// A program that writes slowly, such as a download, leaves pauses that look like the end of its work. Linux shows that it still has
// the file open. Other systems do not, and nobody sees the programs of other users or machines.

import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { realpath, stat } from 'node:fs/promises';
import { join, sep } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { ignoreRules } from '../../../disk/tree/ignore-rules.ts';
import type { Source } from '../../../disk/tree/source.ts';

/** `/proc` is in memory, so it is read without threads, for this long at a time. */
const SLICE_MS = 5;
const ACCESS_MODE = 0o3;
/** Vim keeps this file open for as long as the user edits. */
const SWAP_FILE = /^\..*\.sw[a-p]$/;

/**
 * Returns a file of the source that a program has open for writing.
 * @param withinMs files that have not changed for this long do not count: a database is always open
 */
export async function fileBeingWritten(source: Source, withinMs: number): Promise<string | undefined> {
  if (process.platform !== 'linux') return undefined;
  const top = join(source.folder, source.name);
  const real = await realpath(top).catch(() => top);
  const isIgnored = ignoreRules(source);
  for await (const file of openForWriting(real)) {
    const path = file.slice(real.length).split(sep).slice(1);
    if (path.length > 0 && (isIgnored(path, false) || SWAP_FILE.test(path.at(-1)!))) continue;
    const stats = await stat(file).catch(() => undefined);
    if (stats?.isFile() && Math.abs(Date.now() - stats.ctimeMs) < withinMs) return join(top, ...path);
  }
  return undefined;
}

/** @param top without links */
async function* openForWriting(top: string): AsyncGenerator<string> {
  let untilMs = performance.now() + SLICE_MS;
  for (const pid of orNothing(() => readdirSync('/proc'))?.filter((name) => /^\d+$/.test(name)) ?? []) {
    for (const fd of orNothing(() => readdirSync(`/proc/${pid}/fd`)) ?? []) {
      if (performance.now() > untilMs) {
        await nextTurn();
        untilMs = performance.now() + SLICE_MS;
      }
      const file = orNothing(() => readlinkSync(`/proc/${pid}/fd/${fd}`));
      if (file !== top && !file?.startsWith(top + sep)) continue;
      const flags = /^flags:\s*(\d+)$/m.exec(orNothing(() => readFileSync(`/proc/${pid}/fdinfo/${fd}`, 'utf8')) ?? '');
      if (flags && Number.parseInt(flags[1], 8) & ACCESS_MODE) yield file;
    }
  }
}

/** Processes end and close files at any time, and those of other users cannot be read. */
function orNothing<Result>(read: () => Result): Result | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
