import { readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { median } from './median.ts';

export const MIB = 2 ** 20;

/** A new tracker has loaded its code by then. */
const SETTLE_MS = 2_000;
const SAMPLE_MS = 50;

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

/**
 * The size of an empty tracker, for all benchmarks: its private memory shortly after it listens.
 * No client may have asked it yet, because the first requests load more code.
 */
export async function emptyBytes(pid: number): Promise<number> {
  await delay(SETTLE_MS);
  return memoryBytes(pid, 'private');
}

export interface MemoryWatch extends Disposable {
  /** The highest private memory so far. */
  peakBytes(): number;
  /** The median of the samples. */
  steadyBytes(): number;
}

/** Samples the private memory of a process, for which Linux keeps no peak. */
export function watchMemory(pid: number): MemoryWatch {
  const samples = [memoryBytes(pid, 'private')];
  const timer = setInterval(() => {
    try {
      samples.push(memoryBytes(pid, 'private'));
    } catch {
      // The process has ended, which its owner reports.
      clearInterval(timer);
    }
  }, SAMPLE_MS).unref();
  return {
    peakBytes: () => samples.reduce((most, bytes) => Math.max(most, bytes)),
    steadyBytes: () => median(samples),
    [Symbol.dispose]: () => clearInterval(timer),
  };
}
