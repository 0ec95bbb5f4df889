import type { CommandUnknownOpts } from '@commander-js/extra-typings';
import { nearestName } from '../../runtime/text/nearest-name.ts';
import { COMMAND_NAMES, type CommandName, isCommandName } from '../command-names.ts';

/** What other programs call our commands. */
const USUAL_WORDS: ReadonlyMap<string, CommandName | '--version'> = new Map([
  ['download', 'get'],
  ['receive', 'accept'],
  ['start', 'peer'],
  ['ls', 'list'],
  ['rm', 'remove'],
  ['delete', 'remove'],
  ['version', '--version'],
]);

/**
 * Answers an unknown command or option with the nearest one. Commander's own suggestions know only the loaded commands, miss `-watch`
 * and `--ouput=folder`, and never come for `send --too`, because it reports the missing `--to` first.
 */
export function withSuggestions(command: CommandUnknownOpts): CommandUnknownOpts {
  const parse = command.parseOptions.bind(command);
  command.parseOptions = (args) => {
    const parsed = parse(args);
    const { operands, unknown } = parsed;
    // The options after a command's name are for that command to check.
    if (command.parent === null && operands.length > 0) checkCommand(command, operands);
    else if (unknown.length > 0 && !unknown.includes('--help') && !unknown.includes('-h'))
      refuseOption(command, unknown);
    return parsed;
  };
  return command;
}

function checkCommand(program: CommandUnknownOpts, [first, second]: readonly string[]): void {
  const word = first === 'help' ? second : first;
  if (word === undefined || word === 'help' || isCommandName(word)) return;
  const meant = USUAL_WORDS.get(word) ?? nearestName(word, [...COMMAND_NAMES, 'help']);
  program.error(`error: unknown command '${word}'${suggestion(meant)}`);
}

function refuseOption(command: CommandUnknownOpts, [flag, ...rest]: readonly string[]): never {
  const isEarly = command.parent === null && rest.some(isCommandName);
  const advice = isEarly ? ' (Put options after the command.)' : suggestion(nearestOption(command, flag));
  command.error(`error: unknown option '${flag}'${advice}`);
}

function nearestOption(command: CommandUnknownOpts, flag: string): string | undefined {
  const typed = flag.replace(/^-+|=.*/gs, '');
  const options = command.createHelp().visibleOptions(command);
  const names = options.map((option) => option.name());
  // `remove` has no --all, because that would also end what the user shares.
  const usual = [`no-${typed}`, ...(typed === 'all' ? ['finished'] : [])];
  const meant = usual.find((name) => names.includes(name)) ?? nearestName(typed, names);
  return meant && `--${meant}`;
}

function suggestion(meant: string | undefined): string {
  return meant === undefined ? '' : ` (Did you mean ${meant}?)`;
}
