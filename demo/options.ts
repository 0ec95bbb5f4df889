import { parseArgs } from 'node:util';
import { MAX_INSTANCES } from './interactive/demo-cluster.ts';

export interface Options {
  readonly interactive?: boolean;
  readonly keep?: boolean;
  readonly help?: boolean;
}

const USAGE = `Usage: npm run demo [-- --interactive | --keep]

Runs three tracker instances and two peers on this machine, kills the master
during a download, checks that nothing was lost, and ends.

  --keep          keep everything running afterwards, until Ctrl-C
  --interactive   stay open, and wait for your keys; needs a terminal

Keys with --interactive:
  k   kill the master
  a   add an instance with an empty folder; at most ${MAX_INSTANCES} run at a time
  r   restart a dead instance with its data; this restores a lost majority
  h   show the addresses of the pages, and the instances
  q   stop everything and delete the temporary folder, like Ctrl-C`;

const NO_TERMINAL = `--interactive reads keys, but its input is not a terminal.
Run it in one (ssh -t, docker run -it), or use \`npm run demo -- --keep\`.`;

/** Ends the process after `--help`, or if the options cannot be used. */
export function readOptions(): Options {
  const options = parse();
  if (options.help) {
    console.log(USAGE);
    process.exit(0);
  }
  if (options.interactive && !process.stdin.isTTY) refuse(NO_TERMINAL);
  return options;
}

function parse(): Options {
  const flag = { type: 'boolean' } as const;
  try {
    return parseArgs({ options: { interactive: flag, keep: flag, help: { ...flag, short: 'h' } } }).values;
  } catch (error) {
    return refuse(`${(error as Error).message}\n\n${USAGE}`);
  }
}

function refuse(message: string): never {
  console.error(message);
  process.exit(2);
}
