// Finds the columns of IDs and passkeys by their names.

import { CommandError } from '../../command-error.ts';
import { type Layout, layoutsAt, plainName } from './exported-table.ts';
import { type RuleColumn, ruleColumnsOf } from './rule-columns.ts';

export interface Header extends Layout {
  /** The index of the column with the IDs. */
  readonly id: number;
  /** The index of the column with the passkeys. */
  readonly passkey: number;
  readonly ruleColumns: readonly RuleColumn[];
}

/** Names as `plainName` returns them. An earlier pattern wins: beside `user_id`, `id` is the number of the row. */
const ID_NAMES = [/^(?:userid|uid|memberid)$/, /^id$/, /^(?:username|user|login)$/, /^(?:name|email)$/];
const PASSKEY_NAMES = [/^(?:(?:user|torrent|announce|tracker)?passkey|torrentpass|announcekey)$/, /^(?:key|pid)$/];

/**
 * Returns the header at this index, if the line names both columns.
 * @param isLenient whether the line is above the first row, and no other names both. Then, of two columns, one known name is enough
 * @throws {CommandError} UNCLEAR_COLUMNS
 */
export function headerAt(lines: readonly string[], at: number, isLenient = false): Header | undefined {
  const unclear = (problem: string) => new CommandError('UNCLEAR_COLUMNS', `the header on line ${at + 1} ${problem}`);
  for (const layout of layoutsAt(lines, at)) {
    const { names } = layout;
    // A row can have the values `user` and `key`, but it usually has a number too.
    if (!isLenient && names.some((name) => /^\d+$/.test(name))) continue;
    const named = [...names.keys()].filter((column) => names[column] !== '');
    const ruleColumns = ruleColumnsOf(names);
    let ids = bestColumns(names, ID_NAMES);
    let passkeys = bestColumns(names, PASSKEY_NAMES);
    if (ids.length === 0 || passkeys.length === 0) {
      if (!isLenient || ids.length + passkeys.length === 0 || named.length < 2) continue;
      const [missing, name] = ids.length === 0 ? ['IDs', 'user_id'] : ['passkeys', 'passkey'];
      // Words with only spaces between them are more likely a title.
      if (named.length > 2 && !layout.isDrawn && !/[\t,;|]/.test(lines[at])) continue;
      if (named.length > 2 || ruleColumns.length > 0) {
        throw unclear(`does not say which column has the ${missing}; name that column ${name}`);
      }
      if (ids.length === 0) ids = named.filter((column) => column !== passkeys[0]);
      else passkeys = named.filter((column) => column !== ids[0]);
    }
    // Without its header, such a file has the IDs in the first column, and it may have been imported that way before.
    if (passkeys[0] === 1 && !ids.includes(0) && bestColumns([names[0]], ID_NAMES).length > 0) ids.unshift(0);
    for (const [columns, what] of [
      [ids, 'IDs'],
      [passkeys, 'passkeys'],
    ] as const) {
      if (columns.length === 1) continue;
      const rivals = columns.map((column) => `"${names[column]}"`).join(' and ');
      throw unclear(`has several columns that could be the ${what}, ${rivals}; remove or rename all but one`);
    }
    return { ...layout, id: ids[0], passkey: passkeys[0], ruleColumns };
  }
  return undefined;
}

/** Returns whether this is one of the usual names for the column of passkeys. */
export function isPasskeyName(text: string): boolean {
  return PASSKEY_NAMES[0].test(plainName(text));
}

/** Returns whether two cells are the names of columns, although they are also a valid ID and passkey. */
export function areNames(id: string, passkey: string): boolean {
  const isIdName = /^(?:id|uid|userid|username)$/.test(plainName(id));
  return isPasskeyName(passkey) || (isIdName && /^\D*(?:key|pass|secret|token)\D*$/i.test(passkey));
}

function bestColumns(names: readonly string[], patterns: readonly RegExp[]): number[] {
  const plain = names.map(plainName);
  const best = patterns.find((pattern) => plain.some((name) => pattern.test(name)));
  return [...plain.keys()].filter((column) => best?.test(plain[column]));
}
