// Only root sees the programs of other users. So it matters whether any other user could have a database open.

import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { lstat } from '../real-tree.ts';
import { orNothing } from '../system-errors.ts';

const GROUP_WRITES = 0o020n;
const ALL_WRITE = 0o002n;
const TOOL_TIMEOUT_MS = 20_000;

/** Returns whether other users may write to a file, apart from root. In doubt it returns true. */
export function mayOthersWrite(path: string): boolean {
  const stats = lstat(path);
  const user = process.geteuid?.();
  if (!stats || user === 0) return false;
  if (Number(stats.uid) !== user || (stats.mode & ALL_WRITE) !== 0n) return true;
  if ((stats.mode & GROUP_WRITES) === 0n) return false;
  return !isPrivateGroup(String(stats.gid), String(user)) || mayHaveAccessList(path);
}

/** Many systems give each user a group with the same name, and then the umask 002. */
function isPrivateGroup(gid: string, uid: string): boolean {
  const [user, , , primary] = outputOf('getent', ['passwd', uid])?.split(':') ?? [];
  if (primary !== gid) return false;
  const [name, , , members = ''] = outputOf('getent', ['group', gid])?.split(':') ?? [];
  if (name !== user || !['', user].includes(members)) return false;
  // A group does not list the users whose primary group it is.
  const accounts = orNothing(() => readFileSync('/etc/passwd', 'utf8'))?.split('\n') ?? [];
  return accounts.map((line) => line.split(':')).every(([other, , , group]) => other === user || group !== gid);
}

/** With an access list, the bits of the group also stand for the users that it names. Node cannot read such a list. */
function mayHaveAccessList(path: string): boolean {
  const mode = outputOf('ls', ['-ld', '--', path])?.split(' ')[0];
  return mode?.endsWith('+') ?? true;
}

function outputOf(program: string, args: readonly string[]): string | undefined {
  const { status, stdout } = spawnSync(program, args, { encoding: 'utf8', timeout: TOOL_TIMEOUT_MS });
  return status === 0 ? stdout.trim() : undefined;
}
