// A command may name several items. One that fails does not stop the others, and the exit code reports it.

import { CommandError } from '../command-error.ts';
import { errorLines, printError, printJson } from '../terminal/output.ts';
import type { TransferView } from './view/transfer-view.ts';

/**
 * Runs all jobs and waits for them. If one of several fails, its error is reported immediately and the others continue.
 * @param together how many may run at the same time
 * @throws the error of the job if there is only one; {CommandError} SOME_FAILED if some of several failed
 */
export async function allOrReport(
  jobs: readonly (() => Promise<void>)[],
  report: (error: Error & { code?: string }) => void,
  together = jobs.length,
): Promise<void> {
  if (jobs.length === 1) return await jobs[0]();
  let failed = 0;
  const waiting = jobs.values();
  const work = async () => {
    for (const job of waiting) {
      await job().catch((error: Error) => {
        failed++;
        report(error);
      });
    }
  };
  await Promise.all(Array.from({ length: together }, work));
  if (failed > 0) throw new CommandError('SOME_FAILED', `${failed} of ${jobs.length} failed; see the messages above`);
}

/** Reports the failure of one of several jobs. */
export function printFailure({ code = 'INTERNAL', message }: Error & { code?: string }, json: boolean): void {
  printError(`swarmkeeper: ${message}`);
  if (json) printJson({ event: 'error', code, message });
}

/** The same for a command that shows transfers. */
export function tellFailure(error: Error & { code?: string }, view: TransferView): void {
  const [first, ...more] = errorLines(error);
  view.warn(first, ...more);
  view.say([], { event: 'error', code: error.code ?? 'INTERNAL', message: error.message });
}
