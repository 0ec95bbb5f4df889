import { readFileSync } from 'node:fs';
import { availableParallelism, totalmem } from 'node:os';
import { posix } from 'node:path';

/** What the process may use. */
export interface Resources {
  readonly cores: number;
  readonly memoryBytes: number;
}

/** Returns the resources of the machine, or less under the limits of a container, a systemd unit or a slice around them. */
export function ownResources(): Resources {
  // `process.constrainedMemory` would take a soft limit of cgroup version 1 for a limit, and it misses the limits of parents.
  return { cores: availableParallelism(), memoryBytes: Math.min(cgroupMemoryBytes(), totalmem()) };
}

/** Returns the memory of the process that the system cannot take back. Outside Linux, this includes the files that it has mapped. */
export function usedMemoryBytes(): number {
  const kib = /^RssAnon:\s*(\d+)/m.exec(textOf('/proc/self/status'))?.[1];
  return kib === undefined ? process.memoryUsage.rss() : Number(kib) * 1024;
}

/**
 * Returns the lowest memory limit of the process's cgroup and its parents; infinity if there is none. In a cgroup namespace of
 * version 2, the parents outside the namespace cannot be read.
 * @param root the folder that contains `proc` and `sys`
 */
export function cgroupMemoryBytes(root = '/'): number {
  const groups = textOf(posix.join(root, 'proc/self/cgroup'));
  // A system may have both versions. The memory controller then belongs to version 1 if a line names it.
  const version = VERSIONS.find(({ line }) => line.test(groups));
  if (version === undefined) return Number.POSITIVE_INFINITY;
  const names = version.line.exec(groups)![1].split('/');
  // The process is outside its namespace, so the mounted groups are not its parents.
  if (names.includes('..')) return Number.POSITIVE_INFINITY;
  // A container may have its own group mounted at the top. The folders below are then missing.
  const folders = names.map((_, depth) => posix.join(root, version.mount, ...names.slice(0, depth + 1)));
  const texts = folders.flatMap((folder) => version.files.map((file) => textOf(posix.join(folder, file))));
  return Math.min(...texts.map((text) => Number(LIMIT.exec(text)?.[1] ?? Number.POSITIVE_INFINITY)));
}

const VERSIONS = [
  {
    line: /^\d+:(?:\w+,)*memory(?:,\w+)*:(.*)$/m,
    mount: 'sys/fs/cgroup/memory',
    // The statistics also include the limits of parents that are not mounted.
    files: ['memory.limit_in_bytes', 'memory.stat'],
  },
  // Above `memory.high`, the kernel does not kill the process but slows it down severely.
  { line: /^0::(.*)$/m, mount: 'sys/fs/cgroup', files: ['memory.max', 'memory.high'] },
] as const;

/** Does not match `max`, which stands for no limit. */
const LIMIT = /^(?:hierarchical_memory_limit )?(\d+)$/m;

/** Other systems lack these files, and so do groups without the memory controller. */
function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}
