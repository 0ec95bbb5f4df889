/** What Linux counts for one process of the benchmark, with all its threads. */
import type { ChildProcess } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { startProgram } from '../program.ts';

/** Returns the bytes that the process has passed to system calls that write: to files, but also to sockets and pipes. */
export function writtenBytes(pid: number): number {
  return Number(/^wchar: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, 'utf8'))![1]);
}

/**
 * Counts the system calls of the `stat` family that the process makes during `work`. This slows the process down.
 * @param summaryPath a file that strace may write
 */
export async function countStatCalls(pid: number, summaryPath: string, work: () => Promise<void>): Promise<number> {
  const strace = await startProgram(
    [
      'strace',
      '--follow-forks',
      '--trace=%%stat',
      '--summary-only',
      '--summary-columns=calls,name',
      `--output=${summaryPath}`,
      `--attach=${pid}`,
    ],
    attached,
  );
  await work().finally(() => strace.stop());
  const summary = readFileSync(summaryPath, 'utf8');
  rmSync(summaryPath);
  // Without any call, the summary is empty.
  return summary === '' ? 0 : Number(/(\d+) total$/m.exec(summary)![1]);
}

function attached(strace: ChildProcess): Promise<void> {
  return new Promise((resolve) => {
    createInterface({ input: strace.stderr! }).on('line', (line) => {
      if (line.includes(' attached')) resolve();
    });
  });
}
