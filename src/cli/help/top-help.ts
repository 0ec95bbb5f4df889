import { COMMAND_NAMES } from '../command-names.ts';
import { COMMANDS } from '../commands.ts';
import { alignedLines } from './aligned-lines.ts';

/** Returns the text of `swarmkeeper --help`. The examples come last, where a small terminal still shows them. */
export function topHelp(): string {
  const lines = alignedLines(COMMAND_NAMES.map((name) => [name, COMMANDS[name].summary]));
  const groups = Map.groupBy(lines, (_, at) => COMMANDS[COMMAND_NAMES[at]].heading);
  return `Usage: swarmkeeper <command> [options]

${Array.from(groups, ([heading, commands]) => `${heading}:\n${commands.join('\n')}`).join('\n\n')}

Examples:
  swarmkeeper share lesson                  # on the machine that has it
  swarmkeeper get lesson                    # on every machine that wants it
  swarmkeeper peer --background             # on a machine that should receive
  swarmkeeper send answer.txt --to teacher  # only that machine gets it

\`swarmkeeper <command> --help\` explains a command, and --help-all shows all its
options. \`swarmkeeper --version\` shows the version.
Exit codes: 0 success, 1 failure, 2 wrong usage.`;
}
