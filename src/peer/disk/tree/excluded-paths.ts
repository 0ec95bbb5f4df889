// Records the paths that the last `share` and the last `send` of each folder have excluded. Patterns belong to one folder, but these
// paths also concern the folders above and below it, and the earlier versions that another peer of the user still has.
//
// The records lie in a tree with one level for each name of the folder's path. So a lookup reads only those that concern it.

import { hash } from 'node:crypto';
import { mkdir, readdir, readFile, rm } from 'node:fs/promises';
import { dirname, join, sep } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { fileProblem } from '../../../runtime/files/file-problem.ts';
import { PRIVATE_FOLDER } from '../../../runtime/files/private-files.ts';
import { replaceFile } from '../../../runtime/files/replace-file.ts';
import { codeOf } from '../system-errors.ts';
import { isExcludedByUser } from './missing.ts';
import { type LeftOut, type ScanChoices, SourceError } from './source.ts';
import { namesBelow, realPathOf } from './source-links.ts';
import { Ticks, ticked } from './ticks.ts';

/** They end with their format, so that no release writes to those of another one. */
const FILES = { sent: 'sent.1', shared: 'shared.1' };
const LEVEL_DIGITS = 12;

interface Stored {
  /** Absolute, without links. */
  readonly root: string;
  /** Inside `root`, with slashes. A folder stands for everything in it. */
  readonly paths: readonly string[];
}

/**
 * Each `folder` is absolute, and the other paths are inside it. Writes must not overlap.
 * Methods throw the system's error if they cannot write. If they cannot read, they throw {@link SourceError} NOT_READABLE, because sharing
 * without a record would expose what it names.
 */
export class ExcludedPaths {
  readonly #tree: string;

  /** @param userFolder the folder for the data of all peers of the user */
  constructor(userFolder: string) {
    this.#tree = join(userFolder, 'versions', 'excluded');
  }

  /** Returns what the last command of one kind has excluded from this very folder. */
  async of(folder: string, isSent: boolean): Promise<readonly string[]> {
    const stored = await read(this.#fileOf(realOf(folder), isSent));
    return stored?.paths ?? [];
  }

  /** Returns what commands for the folders above and below have excluded from this one. */
  async inherited(folder: string): Promise<string[]> {
    const root = realOf(folder);
    const others = [...(await this.#around(root)).values()].filter((stored) => stored.root !== root);
    // The user names the folder itself.
    const inside = others.flatMap((stored) => stored.paths.flatMap((path) => seenFrom(root, stored, path) || []));
    return [...new Set(inside)];
  }

  /** Records the scan of a command. What the command has included leaves all records. */
  async note(folder: string, leftOut: readonly LeftOut[], choices: ScanChoices): Promise<void> {
    const { include = [], ticks = [], isSent = false } = choices;
    const root = realOf(folder);
    const file = this.#fileOf(root, isSent);
    const paths = leftOut.filter(isExcludedByUser).map(({ path }) => path);
    // A damaged record is replaced.
    const before = await this.of(root, isSent).catch(() => undefined);
    if (!isDeepStrictEqual(paths, before)) await write(file, { root, paths });
    const all = [...include.map(ticked), ...ticks];
    if (all.some(({ isTicked }) => isTicked)) await this.#lift(root, new Ticks(all), file);
  }

  /** @param own the record that is up to date already */
  async #lift(root: string, ticks: Ticks, own: string): Promise<void> {
    const isLifted = (path: string | undefined) => path !== undefined && path !== '' && ticks.at(path) === true;
    for (const [file, stored] of await this.#around(root)) {
      const paths = stored.paths.filter((path) => !isLifted(seenFrom(root, stored, path)));
      if (file !== own && paths.length < stored.paths.length) await write(file, { ...stored, paths });
    }
  }

  /** Returns the records of a folder and of those above and below it, by their files. */
  async #around(root: string): Promise<Map<string, Stored>> {
    const levels = this.#levelsOf(root);
    const above = levels.slice(0, -1).flatMap((level) => Object.values(FILES).map((name) => join(level, name)));
    const files = [...above, ...(await recordsBelow(levels.at(-1)!))];
    const records = new Map<string, Stored>();
    for (const file of files) {
      const stored = await read(file);
      if (stored) records.set(file, stored);
    }
    return records;
  }

  #fileOf(root: string, isSent: boolean): string {
    return join(this.#levelsOf(root).at(-1)!, isSent ? FILES.sent : FILES.shared);
  }

  /** The outermost comes first. Hashes are valid names on any disk. */
  #levelsOf(root: string): string[] {
    const names = root.split(sep).map((name) => hash('sha256', name).slice(0, LEVEL_DIGITS));
    return names.map((_, depth) => join(this.#tree, ...names.slice(0, depth + 1)));
  }
}

function realOf(folder: string): string {
  return realPathOf(folder) ?? folder;
}

/** Returns a path of a record as one inside `root`; undefined if it is outside. */
function seenFrom(root: string, stored: Stored, path: string): string | undefined {
  return namesBelow(root, join(stored.root, path))?.join('/');
}

async function recordsBelow(level: string): Promise<string[]> {
  const entries = await unlessMissing(level, () => readdir(level, { withFileTypes: true }));
  const files: string[] = [];
  for (const entry of entries ?? []) {
    const path = join(level, entry.name);
    if (entry.isDirectory()) files.push(...(await recordsBelow(path)));
    else if (Object.values(FILES).includes(entry.name)) files.push(path);
  }
  return files;
}

function read(file: string): Promise<Stored | undefined> {
  return unlessMissing(file, async () => {
    const { root, paths } = JSON.parse(await readFile(file, 'utf8'));
    const isValid = Array.isArray(paths) && [root, ...paths].every((text) => typeof text === 'string');
    if (!isValid) throw new Error('the file is damaged');
    return { root, paths };
  });
}

async function write(file: string, stored: Stored): Promise<void> {
  if (stored.paths.length === 0) return await rm(file, { force: true });
  await mkdir(dirname(file), { recursive: true, mode: PRIVATE_FOLDER });
  await replaceFile(file, JSON.stringify(stored), { hasOtherWriters: true });
}

async function unlessMissing<Result>(path: string, read: () => Promise<Result>): Promise<Result | undefined> {
  try {
    return await read();
  } catch (cause) {
    if (['ENOENT', 'ENOTDIR', 'ENAMETOOLONG'].includes(codeOf(cause))) return undefined;
    const problem = `cannot read from ${path} what was excluded earlier: ${fileProblem(cause as Error)}`;
    throw new SourceError('NOT_READABLE', `${problem}; delete it, and repeat your exclusions`, { cause });
  }
}
