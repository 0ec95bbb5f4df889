import { accessSync, constants, existsSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, isAbsolute, join, resolve } from 'node:path';

/** Folders of the user that suit downloads, by their names in `user-dirs.dirs` and in the home folder. */
const USER_FOLDERS = [
  ['DOWNLOAD', 'Downloads'],
  ['MUSIC', 'Music'],
  ['PICTURES', 'Pictures'],
  ['VIDEOS', 'Videos'],
] as const;

/**
 * Returns the folders that the pages of a peer may download to, the default one first. Files in them are not run or obeyed by
 * programs, unlike those elsewhere in the home folder.
 * @param data folder of the peer's data. Downloads go there if the user chose it, or cannot have a Downloads folder
 * @param machine the name of a subfolder, if the peer of another machine saves to the same Downloads folder
 */
export function defaultDownloadFolders(data: string, isChosen: boolean, machine?: string): [string, ...string[]] {
  const own = join(data, 'downloads');
  if (isChosen) return [own];
  const [named, ...others] = USER_FOLDERS.map(([key, name]) => userFolder(key) ?? join(homedir(), name));
  // The user's own choice may be on a disk that is not there.
  const downloads = existsSync(named) ? named : join(homedir(), 'Downloads');
  // Some accounts of services have no home folder that they can write to.
  if (!existsSync(downloads) && !canCreate(downloads)) return [own];
  // The data folder may have downloads from before.
  const further = [...others, own].filter((folder) => existsSync(folder));
  return machine === undefined ? [downloads, ...further] : [join(downloads, machine), downloads, ...further];
}

function canCreate(folder: string): boolean {
  try {
    accessSync(dirname(folder), constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

/** Looks up a folder in the file of xdg-user-dirs, which knows its name in the user's language. */
function userFolder(key: string): string | undefined {
  const config = process.env.XDG_CONFIG_HOME ?? '';
  const file = join(isAbsolute(config) ? config : join(homedir(), '.config'), 'user-dirs.dirs');
  let text: string;
  try {
    text = readFileSync(file, 'utf8');
  } catch {
    return undefined;
  }
  const [, value] = new RegExp(`^XDG_${key}_DIR="(.*)"$`, 'm').exec(text) ?? [];
  const folder = value?.replace(/^\$HOME(?=\/|$)/, homedir()).replace(/\\(.)/g, '$1');
  // A folder that is not set up is listed as the home folder itself.
  return folder === undefined || !isAbsolute(folder) || resolve(folder) === resolve(homedir()) ? undefined : folder;
}
