import type { CommandUnknownOpts, Option } from '@commander-js/extra-typings';

/** The arguments of `tracker` or `up`, which the command has accepted. */
export interface Invocation {
  readonly command: CommandUnknownOpts;
  /** Those on the command line. */
  readonly typed: readonly string[];
  /** Also those that variables and the configuration file stand for; see `allArguments`. */
  readonly all: readonly string[];
}

export interface GivenOption {
  readonly option: Option;
  readonly value: string | undefined;
}

/** Returns the arguments of the command that this process runs. */
export function ownInvocation(command: CommandUnknownOpts): Invocation {
  return { command, typed: process.argv.slice(3), all: command.parent?.args.slice(1) ?? [] };
}

/** Returns every value that an option was given, also those that a later one has replaced. */
export function allValuesOf(long: string, { command, all }: Invocation): string[] {
  return optionsIn(command, all).flatMap(({ option, value }) => (option.long === long ? (value ?? []) : []));
}

/** These commands have no arguments but options, and no short options. */
export function optionsIn(command: CommandUnknownOpts, args: readonly string[]): GivenOption[] {
  const given: GivenOption[] = [];
  for (let i = 0; i < args.length; i++) {
    const [, flag, attached] = /^([^=]*)(?:=(.*))?$/s.exec(args[i])!;
    const option = command.options.find(({ long }) => long === flag);
    if (option !== undefined) given.push({ option, value: option.required ? (attached ?? args[++i]) : undefined });
  }
  return given;
}
