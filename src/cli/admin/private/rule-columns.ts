// The columns in which sites keep bans, the right to download, and the expiry of a passkey.

import { CommandError } from '../../command-error.ts';
import { plainName } from './exported-table.ts';
import { timeOf } from './private-values.ts';

/** A rule that no column names is missing, and so keeps its value at the tracker. */
export interface ListedRules {
  isEnabled?: boolean;
  mayLeech?: boolean;
  /** Unix time in milliseconds; null for never. */
  expiresAt?: number | null;
}

export interface RuleColumn {
  readonly index: number;
  readonly name: string;
  readonly kind: ColumnKind;
}

interface ColumnKind {
  /** Matches names as `plainName` returns them. */
  readonly names: RegExp;
  readonly rule: keyof ListedRules;
  /** Takes a cell in lower case. Returns undefined if its meaning is not certain. */
  readonly read: (cell: string) => boolean | number | null | undefined;
  /** The values that `read` understands, for a message. */
  readonly expected: string;
}

const YES = /^(?:1|y|yes|t|true)$/;
const NO = /^(?:0|n|no|f|false)$/;
/** How databases print a missing value. MySQL also has a zero date. */
const MISSING = /^(?:|null|\\n|0000-00-00(?: 00:00:00)?)$/;
const YES_OR_NO = '1 or 0, yes or no, true or false';
const TIME = 'a day such as 2030-01-31, a time such as 2030-01-31 18:00:00, Unix time, or nothing';

const KINDS: readonly ColumnKind[] = [
  {
    // Gazelle has 0 for an unconfirmed user, 1 for an enabled one, and 2 for a disabled one.
    names: /^enabled$/,
    rule: 'isEnabled',
    read: (cell) => (cell === '2' ? false : flagOf(cell)),
    expected: YES_OR_NO,
  },
  { names: /^(?:isenabled|(?:is)?active)$/, rule: 'isEnabled', read: flagOf, expected: YES_OR_NO },
  {
    names: /^(?:is)?(?:banned|disabled|suspended|deleted|parked)$/,
    rule: 'isEnabled',
    read: (cell) => (MISSING.test(cell) ? true : choice(cell, NO, YES)),
    expected: YES_OR_NO,
  },
  {
    names: /^(?:banned|disabled|suspended|deleted)at$/,
    rule: 'isEnabled',
    read(cell) {
      const time = timeOfCell(cell);
      return time === undefined ? undefined : time === null;
    },
    expected: TIME,
  },
  {
    names: /^status$/,
    rule: 'isEnabled',
    read: (cell) =>
      choice(cell, /^(?:active|enabled|confirmed)$/, /^(?:inactive|disabled|pending|banned|suspended|deleted)$/),
    expected: 'active, enabled, confirmed, inactive, disabled, pending, banned, suspended or deleted',
  },
  { names: /^(?:(?:can|may)(?:leech|download)|downloadpos)$/, rule: 'mayLeech', read: flagOf, expected: YES_OR_NO },
  {
    names: /^(?:validuntil|dateexpiry|(?:expires?|expiry|expiration)(?:at|on|date)?)$/,
    rule: 'expiresAt',
    read: timeOfCell,
    expected: TIME,
  },
];

export function ruleColumnsOf(names: readonly string[]): RuleColumn[] {
  return names.flatMap((name, index) => {
    const kind = KINDS.find((each) => each.names.test(plainName(name)));
    return kind === undefined ? [] : [{ index, name, kind }];
  });
}

/**
 * Returns the rules in a row. Of several columns for one rule, the strictest wins.
 * @param line the row's number in the file, for the message
 * @throws {CommandError} UNCLEAR_VALUE
 */
export function rulesOfRow(columns: readonly RuleColumn[], cells: readonly string[], line: number): ListedRules {
  const rules: Record<string, boolean | number | null> = {};
  for (const { index, name, kind } of columns) {
    const value = kind.read(cells[index].toLowerCase());
    if (value === undefined) {
      throw new CommandError(
        'UNCLEAR_VALUE',
        `line ${line} has ${shown(cells[index])} in the column "${name}"; write ${kind.expected}, or leave that column out`,
      );
    }
    if (freedomOf(value) <= freedomOf(rules[kind.rule] ?? null)) rules[kind.rule] = value;
  }
  return rules;
}

/** False is stricter than true, and an earlier time is stricter than a later one or none. */
function freedomOf(value: boolean | number | null): number {
  return value === null ? Number.POSITIVE_INFINITY : Number(value);
}

function flagOf(cell: string): boolean | undefined {
  return choice(cell, YES, NO);
}

function choice(cell: string, yes: RegExp, no: RegExp): boolean | undefined {
  if (yes.test(cell)) return true;
  return no.test(cell) ? false : undefined;
}

/** A time without a zone is UTC. Shorter numbers are unclear: 0 means "never" or 1970, and spreadsheets count days. */
function timeOfCell(cell: string): number | null | undefined {
  if (MISSING.test(cell) || cell === 'never' || cell === 'infinity') return null;
  if (/^\d{10}$/.test(cell)) return Number(cell) * 1000;
  if (/^\d{13}$/.test(cell)) return Number(cell);
  const parts = /^([\d-]{10})(?:[ t]([\d:]{5,8})(?:\.\d+)? ?(?:z|utc|([+-]\d\d)(?::?(\d\d))?)?)?$/.exec(cell);
  if (parts === null) return undefined;
  const [, day, time = '00:00', zoneHours = '+00', zoneMinutes = '00'] = parts;
  return timeOf(`${day}T${time}${zoneHours}:${zoneMinutes}`);
}

/** If cells have moved, this one could be a passkey. */
function shown(cell: string): string {
  if (cell === '') return 'no value';
  return /[\w-]{16}|.{40}/s.test(cell) ? 'a long text' : JSON.stringify(cell);
}
