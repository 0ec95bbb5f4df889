import { Command, type CommandUnknownOpts, Help, Option } from '@commander-js/extra-typings';
import type { CommandName } from '../command-names.ts';
import { printLines } from '../terminal/output.ts';
import { alignedLines } from './aligned-lines.ts';
import { SHORT_PAGES, type ShortPage } from './short-pages.ts';

/** The options that many commands have. They follow a command's own options, in this order. */
const SHARED_OPTIONS: Readonly<Record<string, readonly string[]>> = {
  'Network options:': [
    '--upload-rate',
    '--download-rate',
    '--tracker',
    '--group',
    '--cluster',
    '--interface',
    '--host',
    '--port',
    '--transport',
    '--encryption',
    '--no-compression',
    '--no-local-discovery',
  ],
  'General options:': ['--data', '--json', '--log-level', '--config', '--help', '--help-all'],
};
const SHARED_FLAGS = Object.values(SHARED_OPTIONS).flat();

/**
 * For these commands, addresses and the data folder are the main options, so they keep the order of their declaration.
 */
const UNGROUPED: readonly string[] = ['up', 'tracker', 'restore'] satisfies CommandName[];

export function helpAllOption() {
  return new Option('--help-all', 'Show the help with every option');
}

/**
 * Makes `--help` show the command's short page, if it has one. The short page hides no option from Commander, so the
 * completion and the manual page still know them all.
 */
export function withHelp(command: CommandUnknownOpts): CommandUnknownOpts {
  command.configureHelp({ visibleOptions, groupItems: (_, visible, headingOf) => Map.groupBy(visible, headingOf) });
  const page = SHORT_PAGES[command.name() as CommandName];
  command.outputHelp = () => {
    if (page === undefined || command.parent?.opts().helpAll) printFullHelp(command);
    else printLines(shortHelp(command, page));
  };
  return command;
}

/** Prints everything that the command declares. */
export function printFullHelp(command: CommandUnknownOpts): void {
  Reflect.apply(Command.prototype.outputHelp, command, []);
}

function visibleOptions(command: CommandUnknownOpts): Option[] {
  const options = [...new Help().visibleOptions(command), helpAllOption()];
  if (UNGROUPED.includes(command.name())) return options;
  for (const [heading, flags] of Object.entries(SHARED_OPTIONS)) {
    for (const option of options) if (flags.includes(option.long!)) option.helpGroup(heading);
  }
  return options.sort((a, b) => SHARED_FLAGS.indexOf(a.long!) - SHARED_FLAGS.indexOf(b.long!));
}

function shortHelp(command: CommandUnknownOpts, { about, examples, options, moreOptions }: ShortPage): string {
  const declared = visibleOptions(command);
  const flagsOf = (flag: string) => declared.find(({ long }) => long === flag)!.flags;
  const common = { ...options, '--help-all': 'Show every option, and the details' };
  const groups = Object.entries({ 'Common options': common, ...moreOptions });
  // All groups share their columns.
  const rows = groups.flatMap(([, texts]) => Object.entries(texts));
  const lines = alignedLines(rows.map(([flag, text]) => [flagsOf(flag), text]));
  return [
    `Usage: swarmkeeper ${command.name()} ${command.usage()}`,
    '',
    ...about,
    '',
    'Examples:',
    ...alignedLines(examples.map(([args, comment]) => [`swarmkeeper ${args}`, `# ${comment}`])),
    ...groups.flatMap(([heading, texts]) => ['', `${heading}:`, ...lines.splice(0, Object.keys(texts).length)]),
  ].join('\n');
}
