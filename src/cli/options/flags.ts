import { Command, type CommandUnknownOpts, Option, type OptionValues } from '@commander-js/extra-typings';
import type { MulticastGroup } from '../../tracker/base/listen-address.ts';
import { formatGroup } from './option-values.ts';

/** The declaration of an instance's option. Its variable, its key in the file, its help and its completion follow. */
export interface Flag {
  readonly help: string;
  /** Without this or `choices`, the value is text. A flag that may be repeated adds to its `previous` value. */
  readonly parse?: (value: string, previous: never) => unknown;
  readonly choices?: readonly string[];
  readonly default?: unknown;
  readonly implies?: OptionValues;
  readonly conflicts?: string;
  /** What a change does at SIGHUP; by default it needs a restart. `reloadableOf` must read each flag that is applied. */
  readonly onReload?: 'applied' | 'ignored';
  /** All instances of a cluster need the same value, so the commands that add an instance repeat it. */
  readonly isSameEverywhere?: true;
  /** `up` chooses a value for each instance, instead of passing on its own. */
  readonly isSetByUp?: true;
  /** The value is the path of a secret, which a peer never shares. The `variable` can hold that secret instead. */
  readonly secret?: { readonly kind: (typeof SECRET_KINDS)[number]; readonly variable?: string };
  /** For a value that can itself contain a secret: returns what the API and printed commands show instead. */
  readonly withoutSecret?: (value: string) => string;
}

/** Messages name secrets in this order. */
export const SECRET_KINDS = ['key', 'token', 'login', 'data'] as const;

/** Flags by their usage, such as `--port <n>`. */
export type Flags = Readonly<Record<string, Flag>>;

/** The parsed options: `--member-port <n>` becomes `memberPort`. */
export type ValuesOf<Declared extends Flags> = {
  readonly [Usage in keyof Declared as NameOf<Usage>]:
    | ValueOf<Usage, Declared[Usage]>
    | (Declared[Usage] extends { default: unknown } ? never : undefined);
};

type NameOf<Usage> = Usage extends `--${infer Name}` ? CamelCase<FirstWord<Name>> : never;
type FirstWord<Text> = Text extends `${infer Word} ${string}` ? Word : Text;
type CamelCase<Name> = Name extends `${infer Head}-${infer Rest}` ? `${Head}${CamelCase<Capitalize<Rest>>}` : Name;
type ValueOf<Usage, Declared> = Declared extends { parse: (...args: never) => infer Value }
  ? Value
  : Declared extends { choices: readonly (infer Choice)[] }
    ? Choice
    : Usage extends `${string}>`
      ? string
      : true;

export function commandWith<Declared extends Flags>(name: string, flags: Declared) {
  const command = new Command<[], ValuesOf<Declared>>(name);
  for (const [usage, flag] of Object.entries(flags)) {
    const option = new Option(usage, flag.help);
    if (flag.parse) option.argParser(flag.parse as (value: string) => unknown);
    if (flag.choices) option.choices(flag.choices);
    if (flag.implies) option.implies(flag.implies);
    if (flag.conflicts) option.conflicts(flag.conflicts);
    option.default(flag.default, typeof flag.default === 'object' ? formatValue(flag.default) : undefined);
    (command as CommandUnknownOpts).addOption(option);
  }
  return command;
}

/** Returns the declaration of an option, if it is one of these. */
export function flagOf(option: Option, flags: Flags): Flag | undefined {
  return flags[option.flags];
}

/** Returns a parsed value as a user would type it. The only objects that it knows are addresses with a port. */
export function formatValue(value: unknown): string {
  return typeof value === 'object' ? formatGroup(value as MulticastGroup) : String(value);
}
