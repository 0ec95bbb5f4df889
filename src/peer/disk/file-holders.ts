// Finds the programs that have a file open. Only root sees those of other users, and nobody sees out of a container.

import { spawnSync } from 'node:child_process';
import { existsSync, lstatSync, readdirSync, readlinkSync, statSync } from 'node:fs';
import { basename } from 'node:path';
import { isSameEntry, lstat } from './real-tree.ts';
import { orNothing } from './system-errors.ts';

/** One file descriptor. A process may have several for one file. */
export interface Holder {
  readonly pid: string;
  readonly mayWrite: boolean;
}

const LSOF_TIMEOUT_MS = 20_000;
/** The mode of a link in `/proc/PID/fd` shows how its file was opened. */
const OWNER_WRITES = 0o200;

/** Returns undefined if the system does not list open files. It inspects every process, so call it rarely. */
export function holdersOf(path: string): Holder[] | undefined {
  if (!orNothing(() => lstat(path))) return [];
  return process.platform === 'linux' ? holdersInProc(path) : holdersByLsof(path);
}

/** Returns the real paths of the files that other processes have open. Linux only. */
export function pathsOpenInOthers(): Set<string> {
  const paths = new Set<string>();
  for (const { pid, link } of descriptors()) {
    const path = pid === String(process.pid) ? undefined : orNothing(() => readlinkSync(link));
    if (path !== undefined) paths.add(path);
  }
  return paths;
}

/** Yields the descriptors of all processes that this user may inspect. Linux only. */
export function* descriptors(): Generator<{ readonly pid: string; readonly fd: string; readonly link: string }> {
  const pids = orNothing(() => readdirSync('/proc'))?.filter((name) => /^\d+$/.test(name)) ?? [];
  for (const pid of pids) {
    for (const fd of orNothing(() => readdirSync(`/proc/${pid}/fd`)) ?? [])
      yield { pid, fd, link: `/proc/${pid}/fd/${fd}` };
  }
}

function holdersInProc(path: string): Holder[] | undefined {
  if (!existsSync('/proc/self/fd')) return undefined;
  const file = lstat(path);
  const name = basename(path);
  // The path differs in a container, so the inode decides. The name comes first, because `stat` hangs on a dead server.
  const leadsToFile = (link: string): boolean =>
    basename(readlinkSync(link)) === name && isSameEntry(file, statSync(link, { bigint: true }));
  const holders: Holder[] = [];
  for (const { pid, link } of descriptors()) {
    const stats = orNothing(() => leadsToFile(link) && lstatSync(link));
    if (stats) holders.push({ pid, mayWrite: (stats.mode & OWNER_WRITES) !== 0 });
  }
  return holders;
}

function holdersByLsof(path: string): Holder[] | undefined {
  // macOS has it in /usr/sbin, which the path of a service may lack.
  const env = { ...process.env, PATH: `${process.env.PATH}:/usr/sbin` };
  const options = { env, encoding: 'utf8', timeout: LSOF_TIMEOUT_MS } as const;
  const { status, stdout, stderr } = spawnSync('lsof', ['-w', '-F', 'pfa', '--', path], options);
  // It exits with 1 if it finds nothing, and after an error.
  if (status !== 0) return status === 1 && stderr === '' ? [] : undefined;
  const holders: Holder[] = [];
  let pid = '';
  for (const line of stdout.split('\n')) {
    if (line.startsWith('p')) pid = line.slice(1);
    if (/^a[rwu]$/.test(line)) holders.push({ pid, mayWrite: line !== 'ar' });
  }
  return holders;
}
