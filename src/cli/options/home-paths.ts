// `~` in a path means the home folder. A shell expands it only at the start of a word, and never in a configuration file, after
// `--option=`, or in the command prompt of Windows.

import { lstatSync } from 'node:fs';
import { homedir } from 'node:os';
import { sep } from 'node:path';
import { type Argument, type CommandUnknownOpts, InvalidArgumentError, type Option } from '@commander-js/extra-typings';

/** Options and arguments take paths if their value has one of these names, as in `--data <folder>`. */
const PATH_VALUE = /[<[](?:file|folder|path)(?:\.\.\.)?[>\]]$/;
const FIRST_NAME = sep === '/' ? /^[^/]*/ : /^[^/\\]*/;

/**
 * Replaces a leading `~` by the home folder. A path that exists as it is written keeps its meaning: `share *` must not share the home
 * folder because some folder is named `~`, and such a folder may hold the user's data.
 */
export function expandHome(path: string): string {
  return firstName(path) === '~' && !exists(path) ? homedir() + path.slice(1) : path;
}

/** Makes all options and arguments of a command that take paths understand `~`. */
export function withHomePaths<Declared extends CommandUnknownOpts>(command: Declared): Declared {
  for (const option of command.options) if (takesPath(option)) prepare(option, pathValue);
  for (const argument of command.registeredArguments) {
    if (PATH_VALUE.test(`<${argument.name()}>`)) prepare(argument, pathValue);
    // A content is a path only if it has a separator.
    if (argument.name() === 'content') prepare(argument, (value) => (value === '~' ? value : expandHome(value)));
  }
  for (const subcommand of command.commands) withHomePaths(subcommand);
  return command;
}

export function takesPath(option: Option): boolean {
  return PATH_VALUE.test(option.flags);
}

function pathValue(value: string): string {
  const first = firstName(value);
  if (/^~[\w.-]+$/.test(first) && first !== value && !exists(first)) {
    throw new InvalidArgumentError(`Only ~ stands for a home folder. Write the whole path instead of ${first}.`);
  }
  return expandHome(value);
}

/** Changes each value before its own parser gets it. */
function prepare(declared: Option | Argument, change: (value: string) => string): void {
  const { variadic, defaultValue } = declared;
  const collect = (value: string, previous: unknown) =>
    variadic ? [...(Array.isArray(previous) && previous !== defaultValue ? previous : []), value] : value;
  const parse = declared.parseArg ?? collect;
  declared.parseArg = <T>(value: string, previous: T) => parse(change(value), previous) as T;
}

function firstName(path: string): string {
  return FIRST_NAME.exec(path)![0];
}

function exists(path: string): boolean {
  try {
    return lstatSync(path, { throwIfNoEntry: false }) !== undefined;
  } catch {
    return false;
  }
}
