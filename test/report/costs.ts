import { readFileSync } from 'node:fs';
import { relative, resolve } from 'node:path';

const COSTLIEST_SHOWN = Number(process.env.SLOWEST_FILES ?? 10);

/** Returns the CPU seconds of each test file that has ended. @param path the file that `noteCost` writes */
export function readCosts(path: string, root: string): Map<string, number> {
  const costs = new Map<string, number>();
  for (const line of readFileSync(path, 'utf8').match(/.+\n/g) ?? []) {
    const { file, seconds } = JSON.parse(line);
    costs.set(relative(root, resolve(root, file)), seconds);
  }
  return costs;
}

export function printCosts(costs: ReadonlyMap<string, number>, timesMs: ReadonlyMap<string, number>): void {
  const costliest = [...costs].sort(([, a], [, b]) => b - a).slice(0, COSTLIEST_SHOWN);
  console.log('\n CPU time      time');
  for (const [file, seconds] of costliest) {
    console.log(`${column(seconds)} ${column((timesMs.get(file) ?? Number.NaN) / 1_000)}  ${file}`);
  }
  console.log(`${column(costs.values().reduce((sum, seconds) => sum + seconds, 0))} in all`);
}

/** A file that has crashed may have no time. */
function column(seconds: number): string {
  return (Number.isNaN(seconds) ? '-' : `${seconds.toFixed(1)} s`).padStart(9);
}
