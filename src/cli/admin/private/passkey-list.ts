// Reads the users of a list or of an exported table. A line that could be a user is either imported or reported as bad.

import { LINE_END } from '../../../runtime/text/lines.ts';
import { PASSKEY, USER_ID } from '../../../tracker/base/user-records.ts';
import { CommandError } from '../../command-error.ts';
import { isDecoration } from './exported-table.ts';
import { areNames, type Header, headerAt, isPasskeyName } from './passkey-header.ts';
import { type ListedRules, rulesOfRow } from './rule-columns.ts';

/** Maximum number of bad lines to remember. */
const MAX_BAD_LINES = 10;
/** The title and the header must be among this many lines. */
const HEAD_LINES = 100;
/** A line without a header: two columns, perhaps in quotes or in a frame, and the rest of the line. */
const LINE = /^\s*(?:[|│]\s*)?["']?([^\s"',;|│]+)["']?(?:\s*[,;|│]\s*|\s+)["']?([^\s"',;|│]+)["']?([\s,;|│].*)?$/s;
/** A rest without further values: empty cells, a frame, or a comment. */
const NO_VALUES = /^[\s,;|│"']*$|^\s+#\s/;
/** A spreadsheet's error in place of an ID, such as `#REF!` or `#N/A`, is no comment. */
const COMMENT = /^\s*#(?![A-Z/0]+[!?]|N\/A)/;
/** A random text, which no title or header has. */
const KEY_LIKE = /(?=[a-z]{0,15}\d)[a-z\d]{16}|[a-f\d-]{32}/i;
/** What an export makes of a missing ID, and of a number that was formatted as a fraction. */
const NO_ID = /^(?:NULL|\d+\.0+)$/;

interface ListedUser extends Readonly<ListedRules> {
  readonly id: string;
  readonly passkey: string;
}

/** The content of a file with a user's ID and passkey on each line. */
export interface PasskeyList {
  readonly users: readonly ListedUser[];
  /** Lines that have text but no ID and passkey, or that repeat the ID or the passkey of an earlier line. */
  readonly badLines: number;
  /** Numbers of the first of them, from 1. */
  readonly firstBadLines: readonly number[];
  /** Numbers of the lines that were skipped as a title. */
  readonly titleLines: readonly number[];
  /** The names of the columns that were read, if there is a header. */
  readonly columns: { readonly id: string; readonly passkey: string } | undefined;
  /** The columns that were read as rules. */
  readonly ruleColumns: readonly { readonly name: string; readonly rule: keyof ListedRules }[];
  /** The names of all other columns. One that has values but no name is called by its position, such as `#3`. */
  readonly ignoredColumns: readonly string[];
}

/**
 * Empty lines, frames, footers and lines that begin with `#` are skipped. A header applies to the lines below it, up to the next one.
 * @throws {CommandError} UNCLEAR_COLUMNS, UNCLEAR_VALUE or UNREADABLE_TABLE, if users could be misread
 */
export function parsePasskeyList(text: string): PasskeyList {
  const lines = text.split(LINE_END);
  const head = headOf(lines);
  const users = new Map<string, ListedUser>();
  const passkeys = new Set<string>();
  const ruleColumns = new Map<string, keyof ListedRules>();
  const ignoredColumns = new Set<string>();
  const idsWithoutHeader: string[] = [];
  const firstBadLines: number[] = [];
  const titleLines: number[] = [];
  let badLines = 0;
  let header: Header | undefined;
  const reject = (at: number) => badLines++ < MAX_BAD_LINES && firstBadLines.push(at + 1);
  for (let at = 0, height = 1; at < lines.length; at += height) {
    const line = lines[at];
    height = 1;
    if (isDecoration(line)) continue;
    const mayBeLaterHeader = at > head.end && mayBeHeader(lines, at);
    const found = at === head.end ? head.header : mayBeLaterHeader ? headerAt(lines, at) : undefined;
    if (found !== undefined) {
      header = found;
      for (const { name, kind } of header.ruleColumns) ruleColumns.set(name, kind.rule);
    } else if (COMMENT.test(line)) {
      // The sign may also be the beginning of a value in another column.
      if (header && Math.min(header.id, header.passkey) > 0 && userUnder(header, line)) reject(at);
    } else if (at < head.end && isTitle(lines, at, head)) titleLines.push(at + 1);
    else {
      height = header?.heightAt(lines, at) ?? 1;
      const row = lines.slice(at, at + height);
      if (header?.isDrawn && isContinuation(header, line, at)) continue;
      // Above a header, a title can have the shape of a user.
      const isDoubtful = at < head.end && !/[\t,;|]/.test(line);
      const user = header ? userOfRow(header, row) : isDoubtful ? undefined : userWithoutHeader(line, at);
      const lacksLineEnd = at + height === lines.length;
      if (user === undefined || users.has(user.id) || passkeys.has(user.passkey)) reject(at);
      else {
        if (lacksLineEnd) refuseCutPasskey(user.passkey, passkeys);
        const cells = header?.split(row.join('\n')) ?? [];
        users.set(user.id, { ...user, ...rulesOfRow(header?.ruleColumns ?? [], cells, at + 1) });
        passkeys.add(user.passkey);
        if (header === undefined) idsWithoutHeader.push(user.id);
        else for (const name of ignoredIn(header, cells)) ignoredColumns.add(name);
      }
    }
  }
  if ((badLines > 0 || header !== undefined) && [...users.keys()].some(isPasskeyName)) {
    throw unreadable('it has a line for each value, as after \\x in psql');
  }
  if (idsWithoutHeader.length > 0 && idsWithoutHeader.every((id) => PASSKEY.test(id))) {
    throw needsHeader('both columns could be the passkeys');
  }
  const columns = header && { id: header.names[header.id], passkey: header.names[header.passkey] };
  return {
    users: [...users.values()],
    badLines,
    firstBadLines,
    titleLines,
    columns,
    ruleColumns: Array.from(ruleColumns, ([name, rule]) => ({ name, rule })),
    ignoredColumns: [...ignoredColumns],
  };
}

/** A file that ends within its last passkey would replace that passkey by its beginning. */
function refuseCutPasskey(passkey: string, others: ReadonlySet<string>): void {
  const lengths = new Set(others.values().map(({ length }) => length));
  if (lengths.size !== 1 || passkey.length >= Math.min(...lengths)) return;
  throw new CommandError(
    'UNREADABLE_TABLE',
    'its last passkey is shorter than all others, so it may be cut short; if it is complete, end it with a line break',
  );
}

function ignoredIn({ names, id, passkey, ruleColumns }: Header, cells: readonly string[]): string[] {
  const isUsed = (column: number) =>
    column === id || column === passkey || ruleColumns.some(({ index }) => index === column);
  return names.flatMap((name, column) => {
    // A frame, or a separator at the end of each line, makes an empty column without a name.
    if (isUsed(column) || (name === '' && !cells[column])) return [];
    return [name || `#${column + 1}`];
  });
}

interface Head {
  /** The index at which a title would end: that of the first header, or else of the first row. */
  readonly end: number;
  readonly header?: Header;
}

function headOf(lines: readonly string[]): Head {
  const texts = [...lines.slice(0, HEAD_LINES).keys()].filter((at) => !isDecoration(lines[at]));
  for (const end of texts.filter((at) => mayBeHeader(lines, at))) {
    const header = headerAt(lines, end);
    if (header !== undefined) return { end, header };
  }
  const firstRow = texts.find((at) => !COMMENT.test(lines[at]) && !mayBeHeader(lines, at)) ?? 0;
  for (const end of texts.filter((at) => at < firstRow && mayBeHeader(lines, at))) {
    const header = headerAt(lines, end, true);
    // A title can have a known name too, but it seldom has as many cells as a row.
    if (header && header.split(lines[firstRow])?.length === header.names.length) return { end, header };
  }
  return { end: firstRow };
}

function mayBeHeader(lines: readonly string[], at: number): boolean {
  const line = lines[at];
  // A spreadsheet's first column may be called # and number the rows.
  const below = lines[at + 1] ?? '';
  const isNumbered =
    /^#[,;]/.test(line) && /^\d/.test(below) && line.split(line[1]).length === below.split(line[1]).length;
  if (KEY_LIKE.test(line) || (COMMENT.test(line) && !isNumbered)) return false;
  const user = userOfLine(line);
  return user === undefined || areNames(user.id, user.passkey);
}

/** Without a header, a line that begins like the first row may be a user with a missing or damaged passkey. */
function isTitle(lines: readonly string[], at: number, { header, end }: Head): boolean {
  if (!mayBeHeader(lines, at)) return false;
  if (header !== undefined) return true;
  const [separator] = /[\t,;|│]/.exec(lines[end]) ?? [/\s/];
  const [first = ''] = lines[at].split(separator).filter((cell) => cell.trim() !== '');
  return !USER_ID.test(first.trim().replace(/^["']|["']$/g, ''));
}

/** @throws {CommandError} if the passkey of the line before was cut short */
function isContinuation({ split, id, passkey }: Header, line: string, at: number): boolean {
  const cells = split(line);
  if (cells?.[id] !== '') return false;
  if (cells[passkey]) throw unreadable(`line ${at + 1} has a passkey, or the rest of a long one, but no ID`);
  return true;
}

function userOfRow(header: Header, row: readonly string[]): ListedUser | undefined {
  // Lines that were added by hand may have another separator.
  const isPlain = header.names.length === 2 && header.id === 0;
  const user =
    userUnder(header, row.join('\n')) ?? (isPlain && !hasMoreValues(row[0]) ? userOfLine(row[0]) : undefined);
  // Two stray quotes would hide the users between them.
  const hidesUsers = row.length > 1 && row.some((line) => (userUnder(header, line) ?? user)?.id !== user?.id);
  return hidesUsers || NO_ID.test(user?.id ?? '') ? undefined : user;
}

function userUnder({ split, names, id, passkey, ruleColumns }: Header, text: string): ListedUser | undefined {
  const cells = split(text) ?? [];
  // A separator inside a value moves the later cells, and another key could take the place of the passkey.
  const hasIgnoredTail = Math.max(id, passkey) === 1 && ruleColumns.length === 0 && Boolean(names[2]);
  const isInPlace = cells.length === names.length || hasIgnoredTail;
  return isInPlace ? validUser(cells[id], cells[passkey]) : undefined;
}

/** @throws {CommandError} UNCLEAR_COLUMNS */
function userWithoutHeader(line: string, at: number): ListedUser | undefined {
  const user = userOfLine(line);
  if (user !== undefined && hasMoreValues(line)) throw needsHeader(`line ${at + 1} has more than two columns`);
  return user;
}

function hasMoreValues(line: string): boolean {
  return !NO_VALUES.test(LINE.exec(line)?.[3] ?? '');
}

function userOfLine(line: string): ListedUser | undefined {
  const [, id, passkey] = LINE.exec(line) ?? [];
  return validUser(id, passkey);
}

function validUser(id = '', passkey = ''): ListedUser | undefined {
  return USER_ID.test(id) && PASSKEY.test(passkey) ? { id, passkey } : undefined;
}

function needsHeader(problem: string): CommandError {
  return new CommandError(
    'UNCLEAR_COLUMNS',
    `${problem}, and there is no header; add a first line that names each column, such as id,passkey`,
  );
}

function unreadable(problem: string): CommandError {
  return new CommandError('UNREADABLE_TABLE', `${problem}; export the users as CSV`);
}
