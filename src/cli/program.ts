import { Command, type CommandUnknownOpts } from '@commander-js/extra-typings';
import { programVersion } from '../runtime/program-version.ts';
import { COMMAND_NAMES, type CommandName, isCommandName } from './command-names.ts';
import { COMMANDS } from './commands.ts';
import { helpAllOption, printFullHelp, withHelp } from './help/command-help.ts';
import { withSuggestions } from './help/suggestions.ts';
import { ABOUT, topHelp } from './help/top-help.ts';
import { withConfigOption } from './options/configuration.ts';
import { withHomePaths } from './options/home-paths.ts';
import { printError, printLine, printLines } from './terminal/output.ts';

/** Returns the command that the arguments run or ask about. No option of the program itself takes a value. */
export function calledCommand(args: readonly string[]): CommandName | undefined {
  const [first, second] = args.filter((arg) => !arg.startsWith('-'));
  const word = first === 'help' ? second : first;
  return isCommandName(word) ? word : undefined;
}

/** Creates the program, and loads the given commands. Its help and its suggestions also know the others. */
export async function createProgram(names: readonly CommandName[] = COMMAND_NAMES): Promise<CommandUnknownOpts> {
  const main = new Command('swarmkeeper')
    .description(ABOUT.join(' '))
    .version(programVersion(), '-V, --version', 'Show the version')
    // An option of the program counts after any command. Unlike a command's own options, no variable or file can set it.
    .addOption(helpAllOption())
    .helpCommand('help [command]');
  main.outputHelp = (context) =>
    printLines(topHelp(), typeof context === 'object' && context.error ? process.stderr : process.stdout);
  main.hook('preSubcommand', (_, command) => {
    if (main.opts().helpAll) command.help();
  });
  main.action(async ({ helpAll }) => (helpAll ? await printAllHelp() : main.help({ error: true })));
  for (const name of names) {
    const { summary, load } = COMMANDS[name];
    const command = (await load(createProgram)).summary(summary);
    main.addCommand(withHelp(withHomePaths(withConfigOption(command))));
  }
  for (const command of [main, ...main.commands]) {
    withSuggestions(command)
      .exitOverride()
      .helpOption('-h, --help', 'Show the help')
      .showHelpAfterError(`Run \`${helpCall(command)}\` for help.`)
      .configureOutput({
        writeOut: (text) => printLines(text),
        writeErr: (text) => printLines(text, process.stderr),
        // The message quotes an argument, which may contain line breaks; print it as a single line.
        outputError: (text) => printError(text.trimEnd()),
      });
  }
  return main;
}

async function printAllHelp(): Promise<void> {
  printLines(topHelp());
  for (const command of (await createProgram()).commands) {
    printLine();
    printFullHelp(command);
  }
}

function helpCall(command: CommandUnknownOpts): string {
  return command.parent === null ? 'swarmkeeper --help' : `swarmkeeper ${command.name()} --help`;
}
