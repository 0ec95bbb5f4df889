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

/** The options of curl that people try with `get`. */
const CURL_OPTIONS = [
  { letter: 'H', long: '--header', hint: "give a header with --header 'Name: value'" },
  { letter: 'O', long: '--remote-name', hint: 'the file gets its name from the URL, or from --name' },
  { letter: 'L', long: '--location', hint: 'redirects are always followed' },
  { letter: 'C', long: '--continue-at', hint: 'downloads always resume' },
];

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
  if (command.name() === 'get') refuseCurlOption(command, flag);
  const isEarly = command.parent === null && rest.some(isCommandName);
  const advice = isEarly ? ' (Put options after the command.)' : suggestion(nearestOption(command, flag));
  command.error(`error: unknown option '${flag}'${advice}`);
}

function refuseCurlOption(command: CommandUnknownOpts, flag: string): void {
  // A secret may follow -H without a space.
  const letters = /^-(?:[fsSLOJC#]*H|[fsSLOJC#]+o?$)/.exec(flag)?.[0];
  const hints = CURL_OPTIONS.filter(({ letter, long }) => flag === long || letters?.includes(letter));
  if (hints.length === 0) return;
  const advice = hints.map(({ hint }) => hint).join('; ');
  command.error(`error: unknown option '${letters ?? flag}' (Unlike in curl, ${advice}.)`);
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
