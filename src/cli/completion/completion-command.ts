import { Argument, Command, type CommandUnknownOpts } from '@commander-js/extra-typings';
import { printLines } from '../terminal/output.ts';
import { bashCompletion } from './bash.ts';
import { type CompletedCommand, completedCommands } from './command-line.ts';
import { fishCompletion } from './fish.ts';
import { zshCompletion } from './zsh.ts';

const SHELLS = {
  bash: bashCompletion,
  zsh: zshCompletion,
  fish: fishCompletion,
} satisfies Record<string, (commands: readonly CompletedCommand[]) => string>;

export type Shell = keyof typeof SHELLS;

/** @param allCommands creates the whole program, with all of its commands */
export function completionCommand(allCommands: () => Promise<CommandUnknownOpts>) {
  return new Command('completion')
    .description('Print a script that lets your shell complete commands and options')
    .addArgument(new Argument('<shell>', 'Your shell').choices(Object.keys(SHELLS) as Shell[]))
    .addHelpText(
      'after',
      '\nThe Debian package installs these scripts. Otherwise, put this line into\n~/.bashrc or ~/.zshrc:\n' +
        '  source <(swarmkeeper completion bash)\n\n' +
        'Fish reads ~/.config/fish/completions/swarmkeeper.fish, where you can save the\noutput.\n\n' +
        'Example:\n  swarmkeeper completion bash',
    )
    .action(async (shell) => printLines(completionScript(shell, await allCommands())));
}

export function completionScript(shell: Shell, program: CommandUnknownOpts): string {
  return SHELLS[shell](completedCommands(program));
}
