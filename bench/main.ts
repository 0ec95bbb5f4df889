// npm run bench -- NAME [options]

import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type Choice, chooseBenchmark, listBenchmarks } from './catalog.ts';
import { UsageError } from './runner/options.ts';

try {
  const choice = chooseBenchmark(process.argv.slice(2));
  if (choice === undefined) console.log(listBenchmarks());
  else await run(choice);
} catch (error) {
  if (!(error instanceof UsageError)) throw error;
  console.error(`bench: ${error.message}`);
  process.exitCode = 2;
}

/** Runs the benchmark in this process, as if Node had started its file. So signals and the exit code need no forwarding. */
async function run({ name, args }: Choice): Promise<void> {
  const file = join(import.meta.dirname, `${name}.ts`);
  process.argv = [process.argv[0], file, ...args];
  await import(pathToFileURL(file).href);
}
