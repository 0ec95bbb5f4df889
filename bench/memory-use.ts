import { readFileSync } from 'node:fs';

/** Returns the private memory of a process (`RssAnon`), or its peak resident memory (`VmHWM`). */
export function memoryMib(pid: number, field: 'RssAnon' | 'VmHWM'): number {
  const [, kib] = new RegExp(`^${field}:\\s+(\\d+)`, 'm').exec(readFileSync(`/proc/${pid}/status`, 'utf8'))!;
  return Number(kib) / 1024;
}
