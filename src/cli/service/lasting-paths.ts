// A service is defined once, but Node reports real paths, and many installers put each version into a folder of its own:
//
//   installer   real path                                                 path that outlasts an upgrade
//   Homebrew    PREFIX/Cellar/node@24/24.9.0/bin/node                     PREFIX/opt/node@24/bin/node
//   snap        /snap/node/11560/bin/node                                 /snap/node/current/bin/node
//   pnpm 10     HOME/global/5/.pnpm/swarmkeeper@1.2.3/.../swarmkeeper     the script HOME/swarmkeeper
//   pnpm 11, 12 HOME/store/v11/links/@/swarmkeeper/1.2.3/.../swarmkeeper  the script HOME/bin/swarmkeeper

import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { delimiter, dirname, isAbsolute, join } from 'node:path';

const SYSTEM_PATH = ['/usr/local/bin', '/usr/bin', '/bin'];
/** fnm makes such a folder for each shell. */
const TEMPORARY_FOLDER = /\/fnm_multishells\//;
/** Anything longer is not a script that starts another program. */
const LONGEST_SCRIPT_BYTES = 64 * 1024;
/** Finds the program in `exec sh "$basedir/PATH" "$@"`. Since pnpm 11, the word is `"$basedir_abs"/'PATH'`. */
const EXEC_LINE = /^\s*exec .* ("[^"\n]+"(?:\/'[^'\n]+')?) "\$@"$/gm;
const OTHERS_MAY_ENTER = 0o001;

/**
 * Returns the PATH in which the launcher finds Node now and after an upgrade.
 * @param node the real path of the Node that runs now
 * @param path the PATH of the user's shell
 */
export function lastingPath(node: string, path: string): string {
  const nodes = foldersOf(path).map((folder) => join(folder, 'node'));
  const links = [...installerLinks(node), ...nodes].filter((each) => isSameFile(each, node));
  // Version managers such as Volta and asdf put a program of their own there. It chooses a version, so it is only the last resort.
  const typed = nodes.filter((each) => existsSync(each)).slice(0, 1);
  const folders = [...links.filter((each) => each !== node), node, ...typed].map(dirname);
  return [...new Set([...folders, ...SYSTEM_PATH])].join(delimiter);
}

/**
 * Returns the command that the installer of this program maintains; the launcher itself if there is none.
 * @param path the PATH of the user's shell
 * @param isForOtherUser whether the service runs as a user who may not see this user's folders
 */
export function lastingProgram(launcher: string, path: string, isForOtherUser: boolean): string {
  const above = ancestorsOf(launcher);
  // `sudo` replaces the PATH, so also look where installers keep their commands.
  const folders = [...foldersOf(path), ...above.flatMap((folder) => [join(folder, 'bin'), folder])];
  const isOpen = (folder: string) => above.includes(folder) || (statSync(folder).mode & OTHERS_MAY_ENTER) !== 0;
  const found = [...folders.map((folder) => join(folder, 'swarmkeeper')), ...installerLinks(launcher)].find(
    (command) =>
      command !== launcher &&
      (isSameFile(command, launcher) || isScriptFor(command, launcher)) &&
      (!isForOtherUser || ancestorsOf(command).every(isOpen)),
  );
  return found ?? launcher;
}

/** Returns where Homebrew and snap would link to a file. */
function installerLinks(file: string): string[] {
  const current = ancestorsOf(file).map((folder) => join(dirname(folder), 'current', file.slice(folder.length)));
  return [file.replace(/\/Cellar\/([^/]+)\/[^/]+\//, '/opt/$1/'), ...current];
}

/** Returns whether a command is a script of pnpm that starts the launcher. */
function isScriptFor(command: string, launcher: string): boolean {
  try {
    const stats = statSync(command);
    if (!stats.isFile() || stats.size > LONGEST_SCRIPT_BYTES) return false;
    const folder = dirname(realpathSync(command));
    const pathOf = (word: string) => word.replace(/["']/g, '').replace(/^\$basedir\w*/, () => folder);
    const calls = readFileSync(command, 'utf8').matchAll(EXEC_LINE);
    return calls.some(([, word]) => isSameFile(pathOf(word), launcher));
  } catch {
    return false;
  }
}

function isSameFile(one: string, other: string): boolean {
  try {
    return realpathSync(one) === realpathSync(other);
  } catch {
    return false;
  }
}

function foldersOf(path: string): string[] {
  return path.split(delimiter).filter((folder) => isAbsolute(folder) && !TEMPORARY_FOLDER.test(folder));
}

/** The outermost comes first. */
function ancestorsOf(path: string): string[] {
  const folder = dirname(path);
  return folder === path ? [] : [...ancestorsOf(folder), folder];
}
