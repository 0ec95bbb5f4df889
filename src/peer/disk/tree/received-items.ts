// Records which files and folders arrived by `send`, so that no scan passes them on unasked. The record outlasts the list of the
// peer, and all commands of the user read it.
//
// Each line is a JSON object, and lines are only appended. Each machine has its own file, because appending on a network disk is not
// atomic.

import { type BigIntStats, readdirSync, readFileSync } from 'node:fs';
import { lstat, mkdir, realpath, writeFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { fileProblem } from '../../../runtime/files/file-problem.ts';
import { PRIVATE_FILE, PRIVATE_FOLDER } from '../../../runtime/files/private-files.ts';
import { identityOf, isNumber } from '../file-identity.ts';
import { REPLACED_ENDING } from '../replaced-names.ts';
import { codeOf, orNothing } from '../system-errors.ts';
import { SourceError } from './source.ts';
import { namesBelow } from './source-links.ts';

/** It ends the names of the files, so that no release writes to those of another format. */
const FORMAT = 1;
/** What an update adds to the name of something that it replaces, or moves aside. */
const ENDING = new RegExp(String.raw`${REPLACED_ENDING.source}| \((?:edited|yours)(?: \d+)?\)`);

/** Plain data, which can cross threads. */
export interface ReceivedItems {
  /** Absolute, without links, and in Unicode's composed form. */
  readonly paths: ReadonlySet<string>;
  /** From `lastingIdentity`. They find an item that the user has renamed, or moved on its disk. */
  readonly identities: ReadonlySet<string>;
}

type Line = { readonly path: string } | { readonly identity: string };

/**
 * @param userFolders each holds the data of all peers of a user
 * @throws {SourceError} NOT_READABLE, because sharing without the record would expose what it names
 */
export function readReceived(userFolders: readonly string[] = []): ReceivedItems {
  const paths = new Set<string>();
  const identities = new Set<string>();
  for (const text of userFolders
    .map(recordIn)
    .flatMap(textsIn)
    .flatMap((each) => each.split('\n'))) {
    // A power cut may have left half a line.
    const line = text === '' ? undefined : orNothing(() => JSON.parse(text));
    if (line?.path) paths.add(line.path);
    if (line?.identity) identities.add(line.identity);
  }
  return { paths, identities };
}

/** Returns whether a path is a received item, or an earlier version of one. @param fullPath absolute, without links */
export function isReceived({ paths, identities }: ReceivedItems, fullPath: string, stats?: BigIntStats): boolean {
  if (paths.size === 0) return false;
  const path = fullPath.normalize('NFC');
  if (paths.has(path)) return true;
  if (ENDING.test(path) && paths.has(join(dirname(path), basename(path).replace(ENDING, '')))) return true;
  return stats !== undefined && identities.has(lastingIdentity(stats) ?? '');
}

/** Returns the paths of the items inside a folder, relative to it and with slashes. @param top absolute, without links */
export function receivedInside({ paths }: ReceivedItems, top: string): string[] {
  const folder = top.normalize('NFC');
  return [...paths].flatMap((path) => namesBelow(folder, path)?.join('/') || []);
}

/** Adds to the record. */
export class ReceivedLog {
  readonly #userFolder: string;
  /** Loaded for the first item. */
  #known: Set<string> | undefined;

  constructor(userFolder: string) {
    this.#userFolder = userFolder;
  }

  /** Call this before the first file of an item is written. @throws the system's error; as `readReceived` */
  async notePath(path: string): Promise<void> {
    const real = join(await realPathOfFolder(dirname(path)), basename(path)).normalize('NFC');
    await this.#append({ path: real }, real);
  }

  /** Call this when an item is complete. @throws as `notePath` */
  async noteIdentity(path: string): Promise<void> {
    const identity = lastingIdentity(await lstat(path, { bigint: true }));
    if (identity !== undefined) await this.#append({ identity }, identity);
  }

  async #append(line: Line, value: string): Promise<void> {
    if (!this.#known) {
      const { paths, identities } = readReceived([this.#userFolder]);
      this.#known = new Set(paths.union(identities));
    }
    if (this.#known.has(value)) return;
    const folder = recordIn(this.#userFolder);
    await mkdir(folder, { recursive: true, mode: PRIVATE_FOLDER });
    const file = join(folder, `${encodeURIComponent(hostname())}.${FORMAT}`);
    // The line break comes first, so that it ends a half line.
    await writeFile(file, `\n${JSON.stringify(line)}`, { flag: 'a', mode: PRIVATE_FILE, flush: 'path' in line });
    this.#known.add(value);
  }
}

/** Returns undefined on a disk without times of birth. An inode number alone passes on to the next new file. */
function lastingIdentity(stats: BigIntStats): string | undefined {
  const { identity } = identityOf(stats);
  return isNumber(identity) ? undefined : `${stats.ino} ${identity}`;
}

function recordIn(userFolder: string): string {
  return join(userFolder, 'versions', 'received');
}

function textsIn(folder: string): string[] {
  try {
    const names = readdirSync(folder).filter((name) => name.endsWith(`.${FORMAT}`));
    return names.map((name) => readFileSync(join(folder, name), 'utf8'));
  } catch (cause) {
    if (codeOf(cause) === 'ENOENT' || codeOf(cause) === 'ENOTDIR') return [];
    const message = `the record of received files in ${folder} cannot be read: ${fileProblem(cause as Error)}`;
    throw new SourceError('NOT_READABLE', message, { cause });
  }
}

/** The folder need not exist yet. */
async function realPathOfFolder(path: string): Promise<string> {
  const real = await realpath(path).catch(() => undefined);
  if (real !== undefined || dirname(path) === path) return real ?? path;
  return join(await realPathOfFolder(dirname(path)), basename(path));
}
