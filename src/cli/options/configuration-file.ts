import { fileProblem } from '../../runtime/files/file-problem.ts';
import { LINE_END } from '../../runtime/text/lines.ts';
import { CommandError } from '../command-error.ts';
import { isCommandName } from '../command-names.ts';

/** Anything much longer is some other file. */
const LONGEST_FILE_BYTES = 1 << 20;

export type Table = Readonly<Record<string, unknown>>;

/** A TOML file with a table for each command. */
export interface ConfigurationFile {
  readonly tables: Readonly<Record<string, Table>>;
  /** Returns the place of a table or of one of its keys, such as `films.toml, line 17`. Slow, so call it only for an error. */
  placeOf(table: string, key?: string): string;
}

/**
 * @param example the table that error messages suggest
 * @throws {CommandError} BAD_CONFIG, which names the line
 */
export async function readConfigurationFile(path: string, example: string): Promise<ConfigurationFile> {
  // Every command loads this module, but most have no file to decode.
  const { readUserText } = await import('../../runtime/files/user-text.ts');
  let text: string;
  try {
    ({ text } = readUserText(path, { maxBytes: LONGEST_FILE_BYTES }));
  } catch (cause) {
    throw badConfig(path, fileProblem(cause as Error), cause);
  }
  const lines = text.split(LINE_END);
  const { parse } = await import('smol-toml');
  let tables: Record<string, Table>;
  try {
    tables = parse(lines.join('\n')) as Record<string, Table>;
  } catch (cause) {
    const { line = 1, message } = cause as Error & { line?: number };
    // The rest of the message quotes the file, which may be a secret that was given by mistake.
    const problem = message.split('\n')[0].replace(/^Invalid TOML document: /, '');
    const advice = ADVICE.find(([pattern]) => pattern.test(lines[line - 1] ?? ''))?.[1];
    throw badConfig(`${path}, line ${line}`, `this is not valid TOML: ${problem}${advice ? `; ${advice}` : ''}`, cause);
  }

  // The parser keeps no positions. A name is defined on the last line that mentions it and whose preceding lines do not define it.
  const placeOf = (table: string, key?: string) => {
    const index = lines.findLastIndex((line, at) => {
      if (!line.includes(key ?? table)) return false;
      try {
        const before = parse(lines.slice(0, at).join('\n')) as Record<string, Table | undefined>;
        return !Object.hasOwn(key === undefined ? before : (before[table] ?? {}), key ?? table);
      } catch {
        return false;
      }
    });
    return index < 0 ? path : `${path}, line ${index + 1}`;
  };

  for (const [name, table] of Object.entries(tables)) {
    if (typeof table !== 'object' || Array.isArray(table) || table instanceof Date) {
      throw badConfig(placeOf(name), `${name} must be in the table of a command, such as [${example}]`);
    }
    if (!isCommandName(name)) {
      throw badConfig(
        placeOf(name),
        `there is no command for the table [${name}]; name it after one, such as [${example}]`,
      );
    }
  }
  return { tables, placeOf };
}

/** Returns what is wrong with a valid value that cannot be what its author meant. */
export function misreadValue(value: string, isPath: boolean): string | undefined {
  // The decoder leaves U+FFFD in place of such bytes.
  if (value.includes('\ufffd')) return 'has characters that are neither UTF-8 nor UTF-16; save the file as UTF-8';
  // "C:\temp\new" is valid TOML, with a tab and a line break.
  if (isPath && /\p{Cc}/u.test(value)) return `has a control character; ${BACKSLASHES}`;
  return undefined;
}

export function badConfig(place: string, problem: string, cause?: unknown): CommandError {
  return new CommandError('BAD_CONFIG', `${place}: ${problem}`, { cause });
}

const BACKSLASHES = "put a path with backslashes in single quotes, as in 'C:\\films'";

/** The usual mistakes in a line, some of which are hard to see. */
const ADVICE: readonly (readonly [RegExp, string])[] = [
  [/^[^#]*[\u00a0\u2000-\u200b\u202f\u3000]/, 'replace its no-break or other special space by an ordinary one'],
  [/^[^#]*[\u2018-\u201e]/, 'replace its curly quotes by straight ones'],
  [/^[^#]*=\s*"[^"]*\\/, BACKSLASHES],
  [/^[^#=]*=\s*(?!true\b|false\b|\d+\s*(?:#|$))[^\s"'[{#]/, 'put text in quotes, as in name = "value"'],
];
