/** Command-line parsing and exit codes, shared by all benchmarks. */

export class UsageError extends Error {
  readonly code = 'BENCH_USAGE';
}

/** @throws UsageError if the list contains an unknown name */
export function names<T extends string>(flag: string, list: string, known: readonly T[]): T[] {
  const chosen = list.split(',');
  const unknown = chosen.find((name) => !known.includes(name as T));
  if (unknown !== undefined) throw new UsageError(`${flag}: no '${unknown}'; choose among ${known.join(', ')}`);
  return chosen as T[];
}

/** @throws UsageError unless it is a number above 0 */
export function positive(flag: string, text: string): number {
  const value = Number(text);
  if (!(value > 0)) throw new UsageError(`${flag}: '${text}' is not a positive number`);
  return value;
}

/** @throws UsageError unless it is a whole number, 0 or more */
export function count(flag: string, text: string): number {
  const value = Number(text);
  if (!Number.isInteger(value) || value < 0) throw new UsageError(`${flag}: '${text}' is not a whole number`);
  return value;
}

/** @throws UsageError unless it is a whole number above 0 */
export function positiveCount(flag: string, text: string): number {
  positive(flag, text);
  return count(flag, text);
}

/** Runs a benchmark and exits with the code that it returns, 1 if it failed, or 2 for wrong usage. */
export async function runBenchmark(main: () => Promise<number>): Promise<void> {
  try {
    process.exitCode = await main();
  } catch (error) {
    const { code, message } = error as { code?: string; message: string };
    console.error(`bench: ${message}`);
    process.exitCode = code === 'BENCH_USAGE' || code?.startsWith('ERR_PARSE_ARGS') ? 2 : 1;
  }
}
