/** A benchmark declares each option once. Its default, its validation and its line in `--help` come from that. */
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';

/** Ends the benchmark with exit code 2. */
export class UsageError extends Error {
  readonly code = 'BENCH_USAGE';
}

/** A kind of value on the command line. */
export interface Kind<Value> {
  /** Stands for the value in `--help`. */
  readonly placeholder: string;
  readonly choices?: readonly string[] | undefined;
  /** Repeating the option adds to the list. Otherwise the last value counts. */
  readonly isList?: boolean;
  /** @throws UsageError */
  parse(text: string): Value;
}

export interface Option<Value> {
  /** Undefined for a flag. */
  readonly kind: Kind<unknown> | undefined;
  readonly help: string;
  readonly byDefault?: string;
  /** @param text what the user typed, if anything */
  read(text: string | undefined): Value;
}

/** The key `inFlight` declares `--in-flight`. */
export type Options = Readonly<Record<string, Option<unknown>>>;
export type Values<Declared extends Options> = {
  readonly [Key in keyof Declared]: ReturnType<Declared[Key]['read']>;
};

/** @param byDefault as the user would type it */
export function option<Value>(kind: Kind<Value>, byDefault: string | number, help: string): Option<Value> {
  return { kind, help, byDefault: `${byDefault}`, read: (text) => kind.parse(text ?? `${byDefault}`) };
}

export function optional<Value>(kind: Kind<Value>, help: string): Option<Value | undefined> {
  return { kind, help, read: (text) => (text === undefined ? undefined : kind.parse(text)) };
}

export function flag(help: string): Option<boolean> {
  return { kind: undefined, help, read: (text) => text !== undefined };
}

/** Some of these names, and all of them by default. */
export function selection<Name extends string>(names: readonly Name[], help: string): Option<Name[]> {
  return { ...option(listOf(oneOf(names)), names.join(), help), byDefault: 'all' };
}

export const POSITIVE = numbers('a positive number', (value) => value > 0);
export const COUNT = numbers('a whole number', (value) => Number.isInteger(value) && value >= 0);
export const POSITIVE_COUNT = numbers('a whole number above 0', (value) => Number.isInteger(value) && value > 0);

export const PATH: Kind<string> = { placeholder: 'PATH', parse: (text) => resolve(text) };

const UNIT_BYTES: Readonly<Record<string, number>> = { K: 2 ** 10, M: 2 ** 20, G: 2 ** 30 };

/** Its value is in bytes. */
export const SIZE: Kind<number> = {
  placeholder: 'SIZE',
  parse(text) {
    const match = /^([1-9]\d*)([KMG])$/.exec(text.toUpperCase());
    if (!match) throw new UsageError(`'${text}' is not a size such as 100K or 16M`);
    return Number(match[1]) * UNIT_BYTES[match[2]];
  },
};

export function oneOf<const Name extends string>(choices: readonly Name[]): Kind<Name> {
  return {
    placeholder: 'NAME',
    choices,
    parse(text) {
      if (!choices.includes(text as Name)) throw new UsageError(`no '${text}'; choose among ${choices.join(', ')}`);
      return text as Name;
    },
  };
}

export function listOf<Value>({ placeholder, choices, parse }: Kind<Value>): Kind<Value[]> {
  return { placeholder: `${placeholder},...`, choices, isList: true, parse: (text) => text.split(',').map(parse) };
}

/** `Object.keys` with the type of the keys. */
export function namesOf<Name extends string>(table: Readonly<Record<Name, unknown>>): Name[] {
  return Object.keys(table) as Name[];
}

/**
 * Returns undefined if the user asked for `--help`.
 * @param operands the option whose values may also stand alone
 * @throws UsageError
 */
export function parseOptions<Declared extends Options>(
  declared: Declared,
  args: readonly string[],
  operands?: keyof Declared,
): Values<Declared> | undefined {
  const { values, positionals } = splitArguments(declared, args, operands !== undefined);
  if (values.help) return undefined;
  const entries = Object.entries(declared).map(([key, { kind, read }]) => {
    const typed = [values[flagOf(key)] ?? [], key === operands ? positionals : []].flat().map(String);
    try {
      return [key, read(kind?.isList && typed.length > 0 ? typed.join() : typed.at(-1))];
    } catch (error) {
      throw new UsageError(`--${flagOf(key)}: ${(error as Error).message}`);
    }
  });
  return Object.fromEntries(entries);
}

/** Returns one row for each option: how it is typed, and what it means. */
export function helpRows(declared: Options): string[][] {
  return Object.entries(declared).map(([key, { kind, help, byDefault }]) => {
    const choices = kind?.choices ? `: ${kind.choices.join(', ')}` : '';
    const defaultNote = byDefault === undefined ? '' : ` (default ${byDefault})`;
    return [`  --${flagOf(key)} ${kind?.placeholder ?? ''}`, help + choices + defaultNote];
  });
}

function splitArguments(declared: Options, args: readonly string[], allowPositionals: boolean) {
  const options: Record<string, { type: 'string' | 'boolean'; multiple: true }> = {
    help: { type: 'boolean', multiple: true },
  };
  for (const [key, { kind }] of Object.entries(declared)) {
    options[flagOf(key)] = { type: kind ? 'string' : 'boolean', multiple: true };
  }
  try {
    return parseArgs({ args: [...args], options, allowPositionals });
  } catch (error) {
    throw new UsageError((error as Error).message);
  }
}

function flagOf(key: string): string {
  return key.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
}

function numbers(what: string, isValid: (value: number) => boolean): Kind<number> {
  return {
    placeholder: 'N',
    parse(text) {
      if (!isValid(Number(text))) throw new UsageError(`'${text}' is not ${what}`);
      return Number(text);
    },
  };
}
