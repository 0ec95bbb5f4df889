// `users import`: sends a list of users to the tracker, and reports everything in which the two still differ.

import { MAX_CHANGES, type UserChange, UsersSchema } from '../../../api/private-schemas.ts';
import { CommandError } from '../../command-error.ts';
import { printJson, printLine } from '../../terminal/output.ts';
import { readListFile } from '../list-file.ts';
import { type PasskeyList, parsePasskeyList } from './passkey-list.ts';
import type { ListedRules } from './rule-columns.ts';
import { type SiteClient, warnIfOpen } from './site-client.ts';

export interface ImportOptions {
  /** Given on the command line, for all listed users. */
  readonly rules: Omit<UserChange, 'id' | 'passkey'>;
  /** Whether users that the list lacks lose their passkeys. */
  readonly replace: boolean;
  /** How many may lose them. */
  readonly maxRevoked: number | undefined;
  readonly json: boolean;
}

/** A list that was cut short looks like one from which many users have left. By default, the higher of these limits applies. */
const USUAL_REVOKED = { users: 10, share: 0.1 };
/** Maximum number of IDs in a sentence. */
const MAX_NAMED = 20;

const RULES: Readonly<Record<keyof ListedRules, { readonly option: string; readonly meaning: string }>> = {
  isEnabled: { option: '--enabled', meaning: 'who is enabled' },
  mayLeech: { option: '--may-leech', meaning: 'who may download' },
  expiresAt: { option: '--expires', meaning: 'when a passkey expires' },
};

/**
 * Changes nothing unless the whole list has been checked. After a failure, the same import can be repeated.
 * @param path `-` for stdin
 * @throws {CommandError} BAD_LINES also after the other lines were imported
 */
export async function importUsers(client: SiteClient, path: string, options: ImportOptions): Promise<void> {
  const { rules, replace, json } = options;
  const text = await readListFile(path);
  const list = checked(path, () => usableList(text, options));
  const present = await usersWithPasskeys(client);
  const listed = new Set(list.users.map(({ id }) => id));
  const missing = present.filter((id) => !listed.has(id));
  const revoked = replace ? missing : [];
  checked(path, () => refuseTooMany(revoked, present.length, options));

  // Revocations come first, because the list may give such a passkey to another ID.
  const revocations = revoked.map((id) => ({ id, passkey: null }));
  await send(client, revocations, 'users that the list lacks are shut out, and nobody is imported');
  const users = list.users.map((user) => ({ ...rules, ...user }));
  const shutOut = revoked.length > 0 ? `, and the passkeys of ${named(revoked)} are revoked` : '';
  await send(client, users, `users are imported${shutOut}`);

  if (json) printJson(eventOf(list, missing, replace));
  else for (const line of [...listLines(list), ...missingLines(missing, replace)]) printLine(line);
  await warnIfOpen(client);
  if (list.badLines > 0) throw badLinesError(list, 'everything else was imported', `${path} `);
}

/** Adds the file's name to a refusal, and says that it had no effect. */
function checked<Result>(path: string, check: () => Result): Result {
  try {
    return check();
  } catch (error) {
    if (error instanceof CommandError) error.message = `${path}: ${error.message}. Nothing was imported`;
    throw error;
  }
}

function usableList(text: string, { rules, replace }: ImportOptions): PasskeyList {
  const list = parsePasskeyList(text);
  if (list.users.length === 0) {
    throw new CommandError(
      'NO_USERS',
      'it has no users; write an ID and a passkey of 16 to 64 characters on each line, or export a table with a header that names the columns id and passkey',
    );
  }
  if (replace && list.badLines > 0) throw badLinesError(list, '--replace could shut these users out by mistake');
  for (const { name, rule } of list.ruleColumns) {
    if (rules[rule] === undefined) continue;
    const { option, meaning } = RULES[rule];
    throw new CommandError(
      'UNCLEAR_COLUMNS',
      `both ${option} and the column "${name}" say ${meaning}; leave one of them out`,
    );
  }
  return list;
}

function refuseTooMany(revoked: readonly string[], present: number, { maxRevoked }: ImportOptions): void {
  const most = maxRevoked ?? Math.max(USUAL_REVOKED.users, present * USUAL_REVOKED.share);
  if (revoked.length <= most) return;
  throw new CommandError(
    'TOO_MANY_MISSING',
    `it lacks ${revoked.length} of the tracker's ${present} users (${named(revoked)}), so it may be incomplete; to shut them all out, add --max-revoked ${revoked.length}`,
  );
}

async function usersWithPasskeys(client: SiteClient): Promise<string[]> {
  const ids: string[] = [];
  // Only the totals can be stale.
  for await (const { users } of client.pages('users?stale=true', UsersSchema)) {
    for (const { id, hasPasskey } of users) if (hasPasskey) ids.push(id);
  }
  return ids;
}

/** @param outcome continues "The first 5 of 9" in the message of a failure */
async function send(client: SiteClient, users: readonly UserChange[], outcome: string): Promise<void> {
  for (let done = 0; done < users.length; done += MAX_CHANGES) {
    await client.change('users', { users: users.slice(done, done + MAX_CHANGES) }).catch((error: Error) => {
      error.message += `. The first ${done} of ${users.length} ${outcome}`;
      throw error;
    });
  }
}

function eventOf(list: PasskeyList, missing: readonly string[], replace: boolean) {
  const { users, badLines, titleLines, columns, ruleColumns, ignoredColumns } = list;
  return {
    event: 'imported',
    users: users.length,
    ...restrictionsOf(list),
    badLines,
    titleLines,
    columns,
    ruleColumns,
    ignoredColumns,
    missing,
    revoked: replace ? missing.length : 0,
  };
}

/** Counts the users whom the list's columns restrict. */
function restrictionsOf({ users }: PasskeyList): { disabled: number; seedOnly: number; expired: number } {
  const now = Date.now();
  return {
    disabled: users.filter(({ isEnabled }) => isEnabled === false).length,
    seedOnly: users.filter(({ mayLeech }) => mayLeech === false).length,
    expired: users.filter(({ expiresAt }) => typeof expiresAt === 'number' && expiresAt <= now).length,
  };
}

function listLines(list: PasskeyList): string[] {
  const { users, titleLines, columns, ruleColumns, ignoredColumns } = list;
  const lines = [`Imported ${users.length} ${noun(users, 'user')}.`];
  if (columns) lines.push(`The IDs are from the column "${columns.id}", the passkeys from "${columns.passkey}".`);
  for (const { name, rule } of ruleColumns) lines.push(`The column "${name}" decides ${RULES[rule].meaning}.`);
  if (ruleColumns.length > 0) {
    const { disabled, seedOnly, expired } = restrictionsOf(list);
    lines.push(`Disabled: ${disabled}. May only seed: ${seedOnly}. Expired: ${expired}.`);
  }
  if (ignoredColumns.length > 0) {
    const names = ignoredColumns.map((name) => JSON.stringify(name));
    lines.push(`Ignored the ${noun(names, 'column')} ${names.join(', ')}.`);
  }
  if (titleLines.length > 0) lines.push(`Skipped the title on ${noun(titleLines, 'line')} ${titleLines.join(', ')}.`);
  return lines;
}

function missingLines(missing: readonly string[], replace: boolean): string[] {
  if (missing.length === 0) return [];
  return [
    `The list lacks ${missing.length} ${noun(missing, 'user')} of the tracker: ${named(missing)}.`,
    replace
      ? 'Revoked their passkeys, and kept their totals.'
      : 'They keep their passkeys. To revoke those, add --replace.',
  ];
}

function badLinesError({ badLines, firstBadLines }: PasskeyList, outcome: string, subject = 'it '): CommandError {
  const numbers = `${firstBadLines.join(', ')}${badLines > firstBadLines.length ? ', ...' : ''}`;
  const where = badLines === 1 ? `line ${numbers}` : `${badLines} lines (${numbers})`;
  return new CommandError(
    'BAD_LINES',
    `${subject}has no complete user with a passkey, or repeats one, on ${where}; ${outcome}. Write one value for each column, IDs like 17 or ann_b, not 17.0 or NULL, and passkeys with 16 to 64 letters, digits, _ or -`,
  );
}

function named(ids: readonly string[]): string {
  const more = ids.length > MAX_NAMED ? ` and ${ids.length - MAX_NAMED} more` : '';
  return ids.slice(0, MAX_NAMED).join(', ') + more;
}

function noun(items: readonly unknown[], singular: string): string {
  return items.length === 1 ? singular : `${singular}s`;
}
