import { readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';

export const MIB = 2 ** 20;

/** V8 returns the garbage of a start to the system after eight seconds without work. */
export const IDLE_SECONDS = 10;

const FIELDS = {
  /** What the process has to itself. The code of Node and other mapped files are shared, and do not count. */
  private: 'RssAnon',
  resident: 'VmRSS',
  /** The highest resident memory so far. */
  peak: 'VmHWM',
} as const;
export type MemoryKind = keyof typeof FIELDS;

/** @throws Error if the process has ended */
export function memoryBytes(pid: number, kind: MemoryKind): number {
  const [, kib] = new RegExp(`^${FIELDS[kind]}:\\s+(\\d+)`, 'm').exec(readFileSync(`/proc/${pid}/status`, 'utf8'))!;
  return Number(kib) * 1024;
}

export function memoryMib(pid: number, kind: MemoryKind): number {
  return memoryBytes(pid, kind) / MIB;
}

/** The size of a program that has just started and holds nothing: its private memory after it has been idle. */
export async function emptyBytes(pid: number, idleSeconds = IDLE_SECONDS): Promise<number> {
  await delay(idleSeconds * 1000);
  return memoryBytes(pid, 'private');
}
