import { requireOwnTable } from '../options/configuration.ts';
import { ownInvocation } from '../options/invocation.ts';
import { printError, printLine } from '../terminal/output.ts';
import { checkOptions } from './checked-options.ts';
import { singleInstanceCommand } from './instance-options.ts';
import { printListening, printWelcome } from './listening.ts';
import { intervalWarnings, warnOfInterval } from './short-interval.ts';

export function trackerCommand() {
  return singleInstanceCommand('tracker')
    .description('Run one tracker instance')
    .addHelpText(
      'after',
      '\nExample:\n  swarmkeeper tracker --cluster films --expect 3 --host 192.0.2.1 --key-file films.key --data ./films',
    )
    .action(async (options, command) => {
      if (options.check) {
        await requireOwnTable(ownInvocation(command));
        const { certificate } = await checkOptions(options, command);
        const { OperatorFiles } = await import('./operator-files.ts');
        const warnings = [
          ...intervalWarnings(options.interval),
          ...(await OperatorFiles.read(options)).warnings,
          ...(certificate?.warnings() ?? []),
        ];
        for (const warning of warnings) printError(`swarmkeeper: ${warning}`);
        printLine('The configuration is valid.');
        return;
      }
      // Loaded here, so that `--help` and `up` do not load the libraries of an instance.
      const { runInstance } = await import('./run-instance.ts');
      await runInstance(options, command, (instance) => {
        if (options.json) printListening(instance);
        else printWelcome(instance);
        warnOfInterval(options);
      });
    });
}
