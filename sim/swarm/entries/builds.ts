// The files of the stories about entries. A build is a value, so a user can return to it, or save it at a second path.
// Its main file has a label, by which a check can tell whose build a disk holds.

import { posix } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { Random } from '../../../src/runtime/testing/random.ts';
import { noise, readTree } from '../scenario/source.ts';
import type { User } from '../scenario/user.ts';

export const APP = 'app';
/** An unrelated hand-out, which may arrive at any moment. */
export const WORKSHEET = 'worksheet';
/** A file that a receiver adds to a delivered folder. */
export const NOTES = 'notes';
/** Enough for a transfer to be interrupted halfway. */
const VIDEO_BYTES = 40_000;

export interface Build {
  readonly label: string;
  /** As `readTree` returns them. */
  readonly files: ReadonlyMap<string, Buffer>;
}

/** The builds of one author. */
export class Builds {
  readonly all: Build[] = [];
  readonly isFolder: boolean;
  readonly #author: string;
  readonly #random: Random;

  constructor(author: string, isFolder: boolean, random: Random) {
    this.isFolder = isFolder;
    this.#author = author;
    this.#random = random;
  }

  next(): Build {
    const random = this.#random;
    const label = `${this.#author} ${this.all.length + 1}`;
    // `get URL` would take a short text for a message of the server.
    const main = Buffer.from(`${label}\0`);
    const video = noise(random, random.pick([0, 0, VIDEO_BYTES]));
    const files = new Map<string, Buffer>();
    if (this.isFolder) {
      files.set('main', main);
      files.set(random.pick(['manual', 'manual', 'docs/manual']), Buffer.from('the same in all builds'));
      if (video.length > 0) files.set('video', video);
    } else files.set('', Buffer.concat([main, video]));
    const build = { label, files };
    this.all.push(build);
    return build;
  }
}

/** Makes a path equal to a build, and touches only the files that differ. */
export function save({ machine, program }: User, path: string, { label, files }: Build): void {
  const { disk } = machine;
  const present = readTree(disk, path);
  machine.log(`user: saves ${label} as ${path}`);
  program.chunks.userModified.add(path);
  for (const name of present.keys()) if (!files.has(name)) disk.remove(`${path}/${name}`);
  for (const [name, bytes] of files) if (!present.get(name)?.equals(bytes)) disk.save(posix.join(path, name), bytes);
}

/** Moves a path, if it exists, into a new folder. @returns its new path */
export function moveAway({ machine, program }: User, path: string): string {
  const { disk, world } = machine;
  const folder = `/home/moved-${world.random.bytes(4).toString('hex')}`;
  const target = `${folder}/${APP}`;
  machine.log(`user: moves ${path} to ${target}`);
  program.chunks.userModified.add(path);
  disk.makeFolders(folder);
  if (disk.find(path)) disk.rename(path, target);
  return target;
}

/** Returns whether a path has exactly the files of a build, apart from the user's notes. */
export function holds({ machine }: User, path: string, { files }: Build): boolean {
  const found = readTree(machine.disk, path);
  found.delete(NOTES);
  return isDeepStrictEqual(found, files);
}

/** Returns the absolute paths of those files of a build that exist at a path. */
export function filesOf({ machine }: User, path: string, { files }: Build): string[] {
  return Array.from(files.keys(), (name) => posix.join(path, name)).filter((file) => machine.disk.find(file));
}

export function labelAt({ machine }: User, path: string): string | undefined {
  const found = readTree(machine.disk, path);
  return (found.get('main') ?? found.get(''))?.toString().split('\0')[0];
}

export function describePath(user: User, path: string): string {
  const names = [...readTree(user.machine.disk, path).keys()].join(', ');
  return `${path} of ${user.machine.name} has ${labelAt(user, path) ?? 'no build'} (${names})`;
}
