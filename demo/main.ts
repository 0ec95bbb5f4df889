// npm run demo: see README.md in this folder.

import { once } from 'node:events';
import { parseArgs } from 'node:util';
import { Sandbox } from './sandbox.ts';
import { runScenario } from './scenario.ts';

const USAGE = `Usage: npm run demo [-- --keep]

Runs three tracker instances and two peers on this machine, kills the master
during a download, and checks that nothing was lost.

  --keep   keep everything running afterwards, until Ctrl-C`;

const { keep } = readOptions();
const interrupt = new AbortController();
const interrupted = once(interrupt.signal, 'abort');
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => interrupt.abort());
// The reader has gone, as in `npm run demo | head`.
process.stdout.on('error', () => interrupt.abort());

process.exitCode = 1;
const sandbox = new Sandbox(interrupt.signal);
try {
  await runScenario(sandbox);
  process.exitCode = 0;
  console.log('\nThe file and the three databases agree.');
  if (keep) {
    console.log('Everything keeps running. Ctrl-C stops it and deletes the temporary folder.');
    await interrupted;
  } else {
    console.log('To look around afterwards, run `npm run demo -- --keep`.');
    console.log('docs/TOUR.md does the same by hand.');
  }
} catch (error) {
  if (interrupt.signal.aborted) console.error('\nThe demo was interrupted.');
  else console.error(`${sandbox.log}\nThe demo failed: ${(error as Error).message}`);
} finally {
  await sandbox.close();
}

function readOptions(): { keep?: boolean } {
  try {
    const { values } = parseArgs({ options: { keep: { type: 'boolean' }, help: { type: 'boolean', short: 'h' } } });
    if (!values.help) return values;
    console.log(USAGE);
    process.exit(0);
  } catch (error) {
    console.error(`${(error as Error).message}\n\n${USAGE}`);
    process.exit(2);
  }
}
