import { readFileSync } from 'node:fs';

/** Returns the bytes that a process, or one of its threads, has written to disks so far. Linux counts a page whenever it becomes dirty. */
export function writtenBytes(pid: number, threadId?: number): number {
  const path = threadId === undefined ? `/proc/${pid}/io` : `/proc/${pid}/task/${threadId}/io`;
  return Number(/^write_bytes: (\d+)/m.exec(readFileSync(path, 'utf8'))![1]);
}
