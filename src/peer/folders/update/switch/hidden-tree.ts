import {
  type BigIntStats,
  lchownSync,
  linkSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmdirSync,
  unlinkSync,
} from 'node:fs';
import { type KeptFile, parentOf } from './change.ts';
import {
  attributesOf,
  codeOf,
  isSameEntry,
  keptPath,
  look,
  markOf,
  type RealTree,
  setAttributes,
  unlock,
} from './entries.ts';

// Builds and dissolves the trees in the work folder that have held the user's files. Those may have names that are not UTF-8. So
// names are handled as bytes here, in strings with one character for each byte.

/** The entries that a hidden tree had when this peer last looked: `markOf` by their path inside it, as bytes. */
export type KnownEntries = ReadonlyMap<string, string>;

export interface DissolveOptions {
  readonly live: RealTree;
  /** The path in `live` that the hidden tree corresponds to. */
  readonly root: string;
  readonly known: KnownEntries;
  /** True if both trees had the same entries. A file that was saved in the hidden one then replaces its unchanged twin. */
  readonly isTwin: boolean;
  readonly onKept: (kept: KeptFile) => void;
}

/** How often a folder is emptied while a program keeps adding to it. */
const MAX_ROUNDS = 20;

export function asBytes(path: string): string {
  return Buffer.from(path).toString('latin1');
}

/** Builds a tree with the same folders, and with second names of all files. @throws EXDEV if it contains another disk */
export function cloneTree(from: string, to: string): void {
  const clone = (source: string, target: string, stats: BigIntStats, device: bigint) => {
    if (stats.dev !== device) throw Object.assign(new Error(`${asText(source)} is on another disk`), { code: 'EXDEV' });
    mkdirSync(raw(target), { mode: 0o700 });
    const made = look(raw(target))!;
    if (made.uid !== stats.uid || made.gid !== stats.gid) lchownSync(raw(target), Number(stats.uid), Number(stats.gid));
    for (const name of namesIn(source)) {
      const [inner, twin] = [`${source}/${name}`, `${target}/${name}`];
      try {
        const entry = look(raw(inner));
        if (entry?.isDirectory()) clone(inner, twin, entry, device);
        else if (entry) linkSync(raw(inner), raw(twin));
      } catch (error) {
        // The user has deleted it meanwhile.
        if (codeOf(error) !== 'ENOENT') throw error;
      }
    }
    setAttributes(raw(target), attributesOf(stats));
  };
  const top = look(from)!;
  clone(asBytes(from), asBytes(to), top, top.dev);
}

/** Returns all entries below a folder, and where its folders are. */
export function listTree(top: string): { known: Map<string, string>; folders: Buffer[] } {
  const known = new Map<string, string>();
  const folders: Buffer[] = [];
  const base = asBytes(top);
  const visit = (inside: string) => {
    const path = raw(base + inside);
    const stats = look(path)!;
    known.set(inside, markOf(path, stats));
    if (!stats.isDirectory()) return;
    folders.push(path);
    for (const name of namesIn(base + inside)) visit(`${inside}/${name}`);
  };
  visit('');
  return { known, folders };
}

/** Deletes a tree that no other program has ever seen. */
export function deleteTree(top: string): void {
  const remove = (path: string) => {
    const stats = look(raw(path));
    if (!stats) return;
    if (!stats.isDirectory()) return unlinkSync(raw(path));
    unlock(raw(path), stats);
    for (const name of namesIn(path)) remove(`${path}/${name}`);
    rmdirSync(raw(path));
  };
  remove(asBytes(top));
}

/**
 * Deletes a tree in which the user may have worked, through a shell or an open file. Only known entries are deleted, and those that
 * are in the live tree too. All others move there.
 */
export function dissolveTree(top: string, options: DissolveOptions): void {
  const { live, root, known, isTwin, onKept } = options;
  const [hidden, shown] = [asBytes(top), asBytes(live.at(root))];
  const pathOf = (inside: string) => (root + asText(inside)).replace(/^\//, '');
  const keep = (from: string | Buffer, path: string, why: KeptFile['why']) => {
    const keptAs = keptPath(path, why, false, (each) => live.look(each) !== undefined);
    onKept({ path, keptAs, why });
    whileUnlocked(live.at(parentOf(path)), () => renameSync(from, live.at(keptAs)));
  };
  const makeFolder = (path: string, mode?: number) =>
    live.makeFolder(path, mode, (taken) => keep(live.at(taken), taken, 'added'));
  const rescue = (inside: string, stats: BigIntStats) => {
    const [from, path] = [raw(hidden + inside), pathOf(inside)];
    const to = raw(shown + inside);
    if (stats.nlink > 1 && isSameEntry(stats, look(to))) return unlinkSync(from);
    makeFolder(parentOf(path));
    const there = look(to);
    const isReplaced = there && !there.isDirectory() && markOf(to, there) === known.get(inside);
    if (isTwin && (!there || isReplaced)) renameSync(from, to);
    else keep(from, path, known.has(inside) ? 'edited' : 'added');
  };
  const dissolve = (inside: string) => {
    const path = raw(hidden + inside);
    const stats = look(path);
    if (!stats) return;
    if (!stats.isDirectory())
      return markOf(path, stats) === known.get(inside) ? unlinkSync(path) : rescue(inside, stats);
    unlock(path, stats);
    if (isTwin && known.get(inside) !== markOf(path, stats))
      makeFolder(pathOf(inside), attributesOf(stats).mode | 0o700);
    for (let round = 1; ; round++) {
      for (const name of namesIn(hidden + inside)) dissolve(`${inside}/${name}`);
      try {
        return rmdirSync(path);
      } catch (error) {
        if (codeOf(error) !== 'ENOTEMPTY' || round === MAX_ROUNDS) throw error;
      }
    }
  };
  live.forget();
  dissolve('');
}

function whileUnlocked(folder: string, act: () => void): void {
  const stats = look(folder);
  const wasLocked = stats?.isDirectory() && unlock(folder, stats);
  try {
    act();
  } finally {
    if (stats && wasLocked) setAttributes(folder, { mode: attributesOf(stats).mode });
  }
}

function namesIn(folder: string): string[] {
  return readdirSync(raw(folder), 'latin1');
}

function raw(bytes: string): Buffer {
  return Buffer.from(bytes, 'latin1');
}

function asText(bytes: string): string {
  return raw(bytes).toString();
}
