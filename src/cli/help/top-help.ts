import { COMMAND_NAMES } from '../command-names.ts';
import { COMMANDS } from '../commands.ts';
import { alignedLines } from './aligned-lines.ts';

/** What Swarmkeeper is, in lines of at most 80 columns. */
export const ABOUT = [
  'Swarmkeeper is a BitTorrent tracker that survives the loss of a machine, with a',
  'peer that hands files to many machines.',
];

/** Returns the text of `swarmkeeper --help`. The examples come last, where a small terminal still shows them. */
export function topHelp(): string {
  const lines = alignedLines(COMMAND_NAMES.map((name) => [name, COMMANDS[name].summary]));
  const groups = Map.groupBy(lines, (_, at) => COMMANDS[COMMAND_NAMES[at]].heading);
  return `${ABOUT.join('\n')}

Usage: swarmkeeper <command> [options]

${Array.from(groups, ([heading, commands]) => `${heading}:\n${commands.join('\n')}`).join('\n\n')}

Examples:
  swarmkeeper up --lan         # run a tracker; it says how to add machines
  swarmkeeper publish big.iso  # list a file there, and seed it
  swarmkeeper share big.iso    # without a tracker: offer a file in the network
  swarmkeeper get big.iso      # on every machine that wants it

\`swarmkeeper <command> --help\` explains a command, and --help-all shows all its
options. \`swarmkeeper --version\` shows the version.
Exit codes: 0 success, 1 failure, 2 wrong usage.`;
}
