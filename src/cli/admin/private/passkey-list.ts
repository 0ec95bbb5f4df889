import { PASSKEY, USER_ID } from '../../../tracker/users/records.ts';

/** Maximum number of bad lines to remember. */
const MAX_BAD_LINES = 10;
/** Two columns, perhaps in quotes, as database clients export them. Further columns are ignored. */
const LINE = /^\s*"?([^\s",;|]+)"?(?:\s*[,;|]\s*|\s+)"?([^\s",;|]+)"?(?:[\s,;|].*)?$/s;
const EMPTY_LINE = /^\s*(?:#.*)?$/s;

/** The content of a file with a user's ID and passkey on each line. */
export interface PasskeyList {
  readonly users: readonly { readonly id: string; readonly passkey: string }[];
  /** Lines that have text but no ID and passkey, or that repeat the ID or the passkey of an earlier line. */
  readonly badLines: number;
  /** Numbers of the first of them, from 1. */
  readonly firstBadLines: readonly number[];
}

/** Empty lines and lines that begin with `#` are skipped. */
export function parsePasskeyList(text: string): PasskeyList {
  const passkeyOf = new Map<string, string>();
  const passkeys = new Set<string>();
  const firstBadLines: number[] = [];
  let badLines = 0;
  for (const [at, line] of text.split('\n').entries()) {
    if (EMPTY_LINE.test(line)) continue;
    const [, id = '', passkey = ''] = LINE.exec(line) ?? [];
    if (USER_ID.test(id) && PASSKEY.test(passkey) && !passkeyOf.has(id) && !passkeys.has(passkey)) {
      passkeyOf.set(id, passkey);
      passkeys.add(passkey);
    } else if (badLines++ < MAX_BAD_LINES) {
      firstBadLines.push(at + 1);
    }
  }
  return { users: Array.from(passkeyOf, ([id, passkey]) => ({ id, passkey })), badLines, firstBadLines };
}
