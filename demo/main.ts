// npm run demo: see README.md in this folder.

import { once } from 'node:events';
import { guardThreadPool } from '../src/runtime/threads/pool-guard.ts';
import { runInteractive } from './interactive/interactive.ts';
import { Keyboard } from './interactive/keyboard.ts';
import { readOptions } from './options.ts';
import { Sandbox } from './sandbox.ts';
import { runScenario } from './scenario.ts';
import { Traffic } from './traffic.ts';

guardThreadPool();
const { interactive, keep } = readOptions();
const interrupt = new AbortController();
const interrupted = once(interrupt.signal, 'abort');
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => interrupt.abort());
// The reader has gone, as in `npm run demo | head`.
process.stdout.on('error', () => interrupt.abort());

// It lasts through the cleanup, so that a second q does not reach the shell.
using keyboard = interactive ? new Keyboard(() => interrupt.abort()) : undefined;
process.exitCode = 1;
const sandbox = new Sandbox(interrupt.signal);
try {
  console.log(`Temporary folder: ${sandbox.folder}`);
  if (keyboard) await runInteractive(sandbox, keyboard, interrupt.signal);
  else await runPlain();
} catch (error) {
  if (!interrupt.signal.aborted) {
    console.error(`${sandbox.log}\nThe demo failed: ${(error as Error).message}`);
  } else if (interactive) {
    process.exitCode = 0;
    console.log("Stopping the demo's programs, and deleting the temporary folder.");
  } else {
    console.error('\nThe demo was interrupted.');
  }
} finally {
  await sandbox.close();
}

async function runPlain(): Promise<void> {
  await runScenario(sandbox);
  process.exitCode = 0;
  console.log('\nThe file and the three databases agree.');
  if (keep) {
    await using _traffic = await Traffic.start(sandbox.peerGroup);
    console.log('Everything keeps running. Ctrl-C stops it and deletes the temporary folder.');
    await interrupted;
  } else {
    console.log('The demo ends here, so its pages lose their connection.');
    console.log('To look around and kill the master yourself: npm run demo -- --interactive');
    console.log('docs/TOUR.md does the same by hand.');
  }
}
