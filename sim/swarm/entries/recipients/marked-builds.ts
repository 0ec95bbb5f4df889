// Builds whose files repeat a mark, so that a search of a disk also finds a fragment of one.

import { posix } from 'node:path';
import type { Random } from '../../../../src/runtime/testing/random.ts';
import { DOWNLOADS } from '../../peer-process.ts';
import type { User } from '../../scenario/user.ts';
import type { Inode } from '../../world/inode.ts';
import { type Build, holds } from '../builds.ts';

/** The longest takes two pieces, so that its transfer can be interrupted. */
const LENGTHS = [100, 100, 40_000];
/** Work folders and unfinished files. */
const HIDDEN = /\/\.|-part$/;

/** Any other build of a folder changes one of its files, lacks another, and has the same third. */
export function markedBuild(label: string, isFolder: boolean, random: Random): Build {
  const main = Buffer.alloc(random.pick(LENGTHS), `${label}\0`);
  if (!isFolder) return { label, files: new Map([['', main]]) };
  const files = new Map([
    ['main', main],
    [`only in ${label}`, Buffer.from(`extra of ${label}\0`)],
    ['manual', Buffer.from('the same in all builds')],
  ]);
  return { label, files };
}

/** Returns the path of a file with bytes of the build, anywhere on the disk. */
export function findTrace({ machine }: User, { label }: Build): string | undefined {
  return machine.disk.root.walk('/').find(([, { bytes }]) => bytes.includes(`${label}\0`))?.[0];
}

/** Returns the files of a build that the user cannot find among the downloads, under any name. */
export function missingFiles(user: User, { files }: Build): string[] {
  const visible = visibleEntries(user);
  const missing = [...files].filter(([, wanted]) => !visible.some(([, { bytes }]) => bytes.equals(wanted)));
  return missing.map(([name]) => name || 'the file');
}

/** Returns how often the user can find the rarest file of a build among the downloads. */
export function countCopies(user: User, { files }: Build): number {
  const visible = visibleEntries(user);
  return Math.min(...files.values().map((wanted) => visible.filter(([, { bytes }]) => bytes.equals(wanted)).length));
}

/** Returns the names of the visible downloads that are equal to the build. */
export function namesOfCopies(user: User, build: Build): string[] {
  return visibleEntries(user).flatMap(([path]) => (holds(user, path, build) ? posix.basename(path) : []));
}

function visibleEntries({ machine }: User): [string, Inode][] {
  return [...(machine.disk.find(DOWNLOADS)?.walk(`${DOWNLOADS}/`) ?? [])].filter(([path]) => !HIDDEN.test(path));
}
