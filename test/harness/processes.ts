import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';

/** Returns the child processes of a process, or none if it has ended. Linux only. */
export async function childrenOf(pid: number): Promise<number[]> {
  const children = await readFile(`/proc/${pid}/task/${pid}/children`, 'utf8').catch(() => '');
  return children.trim().split(' ').filter(Boolean).map(Number);
}

/**
 * Suspends a process. On Linux, resolves when all of its threads stand still: on a busy machine, they run on for a moment after the
 * signal.
 */
export async function suspend(pid: number): Promise<void> {
  process.kill(pid, 'SIGSTOP');
  const folder = `/proc/${pid}/task`;
  await waitFor('all threads to stand still', async () => {
    const threads = await readdir(folder).catch(() => []);
    const stats = await Promise.all(threads.map((thread) => readFile(join(folder, thread, 'stat'), 'latin1')));
    return stats.every((stat) => /\) T /.test(stat));
  });
}

export function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}
