import { setTimeout as delay } from 'node:timers/promises';
import type { Machine, ShapedLan } from '../../test/network/shaped-lan.ts';
import { programSeconds } from '../cpu-use.ts';

const TRACE_MS = 5_000;

export interface Traced {
  /** The seeder's machine, then those that fetch the content. */
  readonly machines: readonly Machine[];
  readonly bytes: number;
  readonly boundS: number;
}

/** Prints how much the machines have sent from now on, relative to the content, and how busy their programs are. */
export async function trace(lan: ShapedLan, { machines, bytes, boundS }: Traced, signal: AbortSignal): Promise<void> {
  const began = performance.now();
  const before = lan.sentBytes();
  for (let usedS = programSeconds(); await delay(TRACE_MS, true, { signal }).catch(() => false);) {
    const now = lan.sentBytes();
    const [seeder, ...others] = machines.map((machine) => (now.get(machine)! - before.get(machine)!) / bytes);
    const mean = others.reduce((sum, one) => sum + one, 0) / others.length;
    const at = (performance.now() - began) / 1000 / boundS;
    const cores = ((programSeconds() - usedS) * 1000) / TRACE_MS;
    usedS = programSeconds();
    const copies = `seeder sent ${seeder.toFixed(2)}, others ${mean.toFixed(2)} copies`;
    console.error(`${at.toFixed(2)} x the bound: ${copies}; ${cores.toFixed(1)} cores busy`);
  }
}
