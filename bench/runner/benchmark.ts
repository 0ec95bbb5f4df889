/** Runs a benchmark: reads its options, installs the program that it measures, and ends its report. */
import { basename, join } from 'node:path';
import { watchOthers } from '../cpu-use.ts';
import { aligned } from '../table.ts';
import { BUILD } from './folders.ts';
import { installCheckout, type Subject } from './install.ts';
import { flag, helpRows, type Options, option, PATH, parseOptions, UsageError, type Values } from './options.ts';
import { Report } from './report.ts';

export interface Benchmark<Declared extends Options> {
  readonly description: string;
  readonly options: Declared;
  /** The option whose values may also stand alone. */
  readonly operands?: keyof Declared;
  /** Arguments for `--help` to show. */
  readonly examples?: readonly string[];
  /** Runs before anything is built. @throws UsageError if the options contradict each other, or a program is missing */
  check?(options: Values<Declared>): void;
  /** Prepares what is measured. By default that is the installed package of this checkout. */
  subject?(options: Values<Declared>): Promise<Subject>;
  /** @param launcher that of the subject */
  run(options: Values<Declared>, report: Report, launcher: string): Promise<void>;
}

export const DATA_OPTION = { ...option(PATH, BUILD, 'where all files are; must be a disk'), byDefault: 'bench/build' };
/** Declare it as `json`. */
export const JSON_OPTION = flag('one JSON object instead of the tables');

/** The exit code is 1 if the benchmark failed or found something wrong, and 2 for wrong usage. */
export async function runBenchmark<Declared extends Options>(benchmark: Benchmark<Declared>): Promise<void> {
  try {
    const options = parseOptions(benchmark.options, process.argv.slice(2), benchmark.operands);
    if (options === undefined) console.log(helpOf(benchmark));
    else process.exitCode = await measure(benchmark, options);
  } catch (error) {
    console.error(`bench: ${(error as Error).message}`);
    process.exitCode = error instanceof UsageError ? 2 : 1;
  }
}

async function measure<Declared extends Options>(
  { check, subject = installCheckout, run }: Benchmark<Declared>,
  options: Values<Declared>,
): Promise<number> {
  check?.(options);
  const { description, launcher } = await subject(options);
  // Programs with a new home folder then start as quickly as those of a user who has run them before.
  process.env.NODE_COMPILE_CACHE = join(BUILD, 'compiled');
  const report = new Report(description, options.json === true);
  const others = watchOthers();
  await run(options, report, launcher).catch((error) => report.wrong(reasonOf(error)));
  report.end(others());
  return report.exitCode;
}

/** If cleaning up fails too, the first error is the reason. */
function reasonOf(error: unknown): string {
  if (error instanceof UsageError) throw error;
  if (error instanceof SuppressedError) return reasonOf(error.suppressed);
  return error instanceof Error ? error.message : String(error);
}

function helpOf<Declared extends Options>(benchmark: Benchmark<Declared>): string {
  const { description, options, operands, examples = [] } = benchmark;
  const command = `npm run bench -- ${basename(process.argv[1], '.ts')}`;
  const paragraphs = [
    [`usage: ${command} [options]${operands ? ` [${String(operands)}]` : ''}`],
    [description, 'bench/METHOD.md explains the figures.'],
    aligned(helpRows(options), 2).map((line) => line.trimEnd()),
    examples.map((example) => `example: ${command} ${example}`),
  ];
  return paragraphs.flatMap((lines) => (lines.length > 0 ? lines.join('\n') : [])).join('\n\n');
}
