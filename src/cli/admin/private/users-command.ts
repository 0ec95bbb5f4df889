import { Argument, Option } from '@commander-js/extra-typings';
import {
  type User,
  type UserChange,
  UserDetailSchema,
  UserIdSchema,
  UsersSchema,
} from '../../../api/private-schemas.ts';
import { newPasskey } from '../../../tracker/answering/users/passkeys.ts';
import { CommandError } from '../../command-error.ts';
import { printJson, printLine } from '../../terminal/output.ts';
import { AdminAccess, adminCommand } from '../admin-access.ts';
import { importUsers } from './import-users.ts';
import {
  expiry,
  factor,
  infoHash,
  namedTotals,
  ownMaxDownloads,
  ownPeersPerContent,
  peerId,
  userCount,
} from './private-values.ts';
import { SiteClient, warnIfOpen } from './site-client.ts';
import { changeTotals, removeClients, showUser } from './user-details.ts';
import { rulesOf, userLines } from './user-lines.ts';

const ACTIONS = [
  'list',
  'show',
  'add',
  'set',
  'rotate',
  'revoke',
  'remove',
  'import',
  'correct',
  'remove-clients',
] as const;
const YES_OR_NO = ['yes', 'no'] as const;

const HELP = `
Actions:
  list [PREFIX]  list the users and their totals
  show USER      show a user's totals per content, and their present clients
  add USER       create a user, and print the passkey. It cannot be shown again
  set USER       change a user's rules, with the options above. With --content, only the two factors
  rotate USER    replace the passkey, and print the new one
  revoke USER    delete the passkey, and keep the user
  remove USER    delete the user and all their totals
  import FILE    create users or replace their passkeys. Each line has a user and a passkey, or a header
                 names the columns id and passkey, as in an export of a database; - reads stdin.
                 Columns such as enabled, banned, can_leech and valid_until are applied
  correct USER   replace the totals that --totals names, in the content that --content names
  remove-clients USER
                 remove ghosts: all present clients, or those that match --content and --peer-id

Example:
  swarmkeeper users add alice --expires 2030-01-31
  swarmkeeper users set alice --content SHA1 --download-factor 0`;

type Rules = Omit<UserChange, 'id' | 'passkey'>;

export function usersCommand() {
  return adminCommand('users')
    .description('Manage the users of a private tracker, and show their totals')
    .addArgument(new Argument('<action>', 'See below').choices(ACTIONS))
    .argument('[value]', 'The ID of a user, such as a name or the number that your site uses; for import, a file')
    .addOption(new Option('--enabled <yes|no>', 'Whether the passkey works').choices(YES_OR_NO))
    .addOption(new Option('--may-leech <yes|no>', 'Whether the user may download').choices(YES_OR_NO))
    .option('--expires <time>', 'When the passkey stops working: a day (UTC), a time, or never', expiry)
    .option('--upload-factor <n>', "Multiply the user's uploaded bytes by this", factor)
    .option('--download-factor <n>', "Multiply the user's downloaded bytes by this; 0 makes them free", factor)
    .option(
      '--peers-per-content <n>',
      'How many clients the user may have in one content; 0 for any number, `site` for the limit of the site',
      ownPeersPerContent,
    )
    .option(
      '--max-downloads <n>',
      'How many downloads the user may run at a time; 0 for any number, `site` for the limit of the site',
      ownMaxDownloads,
    )
    .addOption(
      new Option('--content <sha1>', 'For set, correct and remove-clients: only this content')
        .argParser(infoHash)
        .conflicts(['enabled', 'mayLeech', 'expires', 'peersPerContent', 'maxDownloads']),
    )
    .option('--totals <list>', 'For correct: the new totals, such as uploaded=0,creditedUpload=0', namedTotals)
    .option('--peer-id <hex>', 'For remove-clients: only this peer ID', peerId)
    .option('--replace', 'For import: revoke the passkeys of users that the list lacks. Their totals stay')
    .option(
      '--max-revoked <n>',
      'With --replace: change nothing if the list lacks more users than this (default: a tenth of them, or 10)',
      userCount,
    )
    .option('--json', 'Print one JSON object per line')
    .addHelpText('after', HELP)
    .action(async (action, value = '', { json = false, content: sha1, totals, peerId, ...options }, command) => {
      const { replace = false, maxRevoked } = options;
      const rules: Rules = {
        isEnabled: options.enabled && options.enabled === 'yes',
        mayLeech: options.mayLeech && options.mayLeech === 'yes',
        expiresAt: options.expires === 'never' ? null : options.expires,
        uploadFactor: options.uploadFactor,
        downloadFactor: options.downloadFactor,
        peersPerContent: options.peersPerContent === 'site' ? null : options.peersPerContent,
        maxDownloads: options.maxDownloads === 'site' ? null : options.maxDownloads,
      };
      const hasRules = Object.values(rules).some((rule) => rule !== undefined);
      if (hasRules && !['add', 'set', 'rotate', 'import'].includes(action)) {
        command.error(`error: ${action} changes no rules; use \`swarmkeeper users set USER\``);
      }
      // `remove USER --content SHA1` must not delete the whole user.
      if (sha1 !== undefined && !['set', 'correct', 'remove-clients'].includes(action)) {
        command.error('error: --content works only with set, correct and remove-clients');
      }
      if (peerId !== undefined && action !== 'remove-clients')
        command.error('error: --peer-id works only with remove-clients');
      if (totals !== undefined && action !== 'correct') command.error('error: --totals works only with correct');
      if (replace && action !== 'import') command.error('error: --replace works only with import');
      if (maxRevoked !== undefined && !replace) command.error('error: --max-revoked needs --replace');
      if (action === 'correct' && (sha1 === undefined || totals === undefined)) {
        command.error('error: say what to correct, with --content and --totals');
      }
      if (action === 'set' && !hasRules) command.error('error: say what to change, such as --may-leech no');
      if (value === '' && action !== 'list') command.error(`error: name a ${action === 'import' ? 'file' : 'user'}`);
      const { error } = UserIdSchema.safeParse(value);
      if (error && value !== '' && action !== 'import') command.error(`error: a user ${error.issues[0].message}`);

      const client = new SiteClient(await AdminAccess.open(options));
      if (action === 'list') await list(client, value, json);
      else if (action === 'show') await showUser(client, value, json);
      else if (action === 'import') await importUsers(client, value, { rules, replace, maxRevoked, json });
      else if (action === 'remove-clients') await removeClients(client, value, { sha1, peerId }, json);
      else if (sha1 === undefined && action !== 'correct') await changeUser(client, action, value, rules, json);
      else await changeTotals(client, action, { user: value, sha1: sha1!, ...totals, ...rules }, json);
    });
}

async function list(client: SiteClient, prefix: string, json: boolean): Promise<void> {
  const users: User[] = [];
  for await (const page of client.pages(`users${prefix && `?prefix=${prefix}`}`, UsersSchema)) {
    if (json) for (const user of page.users) printJson({ event: 'user', ...user });
    else users.push(...page.users);
  }
  if (json) return;
  if (users.length > 0) for (const line of userLines(users)) printLine(line);
  else printLine(prefix ? `No user begins with ${prefix}.` : 'There are no users. Run `swarmkeeper users add NAME`.');
}

async function changeUser(
  client: SiteClient,
  action: 'add' | 'set' | 'rotate' | 'revoke' | 'remove',
  id: string,
  rules: Rules,
  json: boolean,
): Promise<void> {
  // The API creates a user that does not exist, and replaces the passkey of one that does.
  const read = () => client.read(`users/${id}?limit=1`, UserDetailSchema);
  const before = await read().catch((error: CommandError) => {
    if (action !== 'add' || error.code !== 'NOT_FOUND') throw error;
  });
  if (action === 'add' && before !== undefined) {
    throw new CommandError(
      'USER_EXISTS',
      `the user ${id} exists; for a new passkey, run \`swarmkeeper users rotate ${id}\``,
    );
  }
  const passkey = action === 'add' || action === 'rotate' ? newPasskey() : undefined;
  const user = { id, ...rules, passkey: action === 'revoke' ? null : passkey };
  await client.change('users', action === 'remove' ? { remove: [id] } : { users: [user] });
  if (json) printJson({ event: 'changed', action, id, passkey });
  else if (passkey !== undefined) printLine(`The passkey of ${id} is ${passkey}. It cannot be shown again.`);
  else if (action === 'remove') printLine(`Removed ${id} with all totals.`);
  else printLine(`${id}: ${rulesOf(await read()) || 'no special rules'}`);
  if (action === 'add') await warnIfOpen(client);
}
