import type { CommandUnknownOpts, Option } from '@commander-js/extra-typings';

/** What may follow an option, or be an argument of a command. */
export interface CompletedValue {
  /** Short name for people, such as `file` or `host:port`. */
  readonly name: string;
  readonly kind: 'file' | 'folder' | 'other';
  /** All possible values, if only these are allowed. */
  readonly choices: readonly string[];
}

export interface CompletedOption {
  /** One or two names, such as `-o` and `--output`. */
  readonly names: readonly string[];
  /** Half a line of text. */
  readonly summary: string;
  /** Undefined for a switch. */
  readonly value: CompletedValue | undefined;
}

export interface CompletedCommand {
  readonly name: string;
  readonly summary: string;
  readonly options: readonly CompletedOption[];
  readonly argument: CompletedValue | undefined;
}

/** Describes the commands of a program for the completion of a shell. Everything follows from the declarations of the options. */
export function completedCommands(program: CommandUnknownOpts): CompletedCommand[] {
  return program.commands.map((command) => {
    const [argument] = command.registeredArguments;
    return {
      name: command.name(),
      summary: command.summary(),
      options: [...command.createHelp().visibleOptions(command)].map(completedOption),
      // Every argument without choices may be a file: `share` takes files, and `get` torrents.
      argument: argument && { name: argument.name(), kind: 'file', choices: argument.argChoices ?? [] },
    };
  });
}

function completedOption(option: Option): CompletedOption {
  const value = /[<[](.+?)[>\]]/.exec(option.flags)?.[1];
  return {
    names: [option.short, option.long].filter((name) => name !== undefined),
    summary: summaryOf(option.description),
    value: value === undefined ? undefined : { name: value, kind: kindOf(value), choices: option.argChoices ?? [] },
  };
}

function kindOf(value: string): CompletedValue['kind'] {
  return value === 'file' || value === 'folder' ? value : 'other';
}

/** Returns the first clause. */
function summaryOf(description: string): string {
  return description.split(/[;:(]|\. |, (?:such|made|which|if|or)\b/, 1)[0].trim();
}
