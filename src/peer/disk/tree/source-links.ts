// Finds out where a link in a shared folder leads, and which target has the same effect in a copy of that folder.

import { existsSync, readlinkSync, realpathSync } from 'node:fs';
import { isAbsolute, join, parse, relative, sep } from 'node:path';
import { orNothing } from '../system-errors.ts';
import { plainTarget, targetBetween } from './link-target.ts';

/** Linux gives up on a path after as many links. */
export const MAX_HOPS = 40;

/** A folder on the disk that is shared with everything in it: the content's own, or one behind a followed link. */
export interface Root {
  /** Absolute, without links. */
  readonly fullPath: string;
  /** Its names inside the content. */
  readonly path: readonly string[];
}

export interface FoundLink {
  /** The folder that contains it: absolute and without links, and inside the content. */
  readonly folder: Root;
  /** As it is on the disk. */
  readonly target: string;
  /** The roots that the scan has entered to reach it, the innermost last. */
  readonly roots: readonly Root[];
}

export type LinkEnd =
  /** The target has the form of link-target.ts. It may not exist. */
  | { readonly kind: 'inside'; readonly target: string }
  /** It has an `innerTarget` if it leaves the content only through another link of the content. */
  | { readonly kind: 'outside'; readonly fullPath: string; readonly innerTarget: string | undefined }
  /** It never ends, or it leads to a folder that contains it. */
  | { readonly kind: 'loop' };

export function endOfLink({ folder, target, roots }: FoundLink): LinkEnd {
  const root = roots.at(-1)!;
  const pathOf = (fullPath: string) => {
    const around = roots.find((each) => namesBelow(each.fullPath, fullPath));
    return around && [...around.path, ...namesBelow(around.fullPath, fullPath)!];
  };
  // Links on the way stay part of an absolute target too, so that the copy follows when one of them changes.
  const isBelow = target.startsWith(root.fullPath + sep) && !target.split(sep).includes('..');
  const text = isBelow ? targetBetween(folder.path, pathOf(target)!) : target.replaceAll(sep, '/');
  const plain = isAbsolute(text) ? undefined : plainTarget(text, folder.path.length - root.path.length);
  if (plain && isWayInside(join(folder.fullPath, '../'.repeat(plain.ups)), plain.names, pathOf)) {
    return { kind: 'inside', target: text };
  }
  const fullPath = realPathOf(from(folder.fullPath, target));
  if (fullPath === undefined) return { kind: 'loop' };
  const path = pathOf(fullPath);
  if (path) return { kind: 'inside', target: targetBetween(folder.path, path) };
  return { kind: 'outside', fullPath, innerTarget: plain && text };
}

/** Returns the names that lead from a folder to a path; undefined if it is not inside. */
export function namesBelow(folder: string, fullPath: string): string[] | undefined {
  const way = relative(folder, fullPath);
  const names = way === '' ? [] : way.split(sep);
  return names[0] === '..' || isAbsolute(way) ? undefined : names;
}

/** Resolves all links of an absolute path, even if its end does not exist. Returns undefined if they lead in a circle. */
export function realPathOf(fullPath: string, hopsLeft = MAX_HOPS): string | undefined {
  const whole = resolved(fullPath);
  if (whole !== undefined) return whole;
  const { root } = parse(fullPath);
  const names = fullPath.slice(root.length).split(sep);
  let folder = root;
  // The disk is not asked about names below a missing one.
  const missing: string[] = [];
  for (const [at, name] of names.entries()) {
    if (name === '' || name === '.') continue;
    if (name === '..' && missing.pop() !== undefined) continue;
    const entry = missing.length === 0 ? join(folder, name) : undefined;
    const next = entry && resolved(entry);
    if (next) {
      folder = next;
      continue;
    }
    const target = entry && orNothing(() => readlinkSync(entry));
    if (target === undefined) missing.push(name);
    else if (hopsLeft === 0) return undefined;
    else return realPathOf([from(folder, target), ...names.slice(at + 1)].join(sep), hopsLeft - 1);
  }
  return join(folder, ...missing);
}

/** Returns whether each name of a way ends inside the content, until one is missing or leads in a circle. */
function isWayInside(start: string, names: readonly string[], pathOf: (fullPath: string) => unknown): boolean {
  let end: string | undefined = start;
  for (const name of names) {
    end = realPathOf(join(end, name));
    if (end !== undefined && !pathOf(end)) return false;
    if (end === undefined || !existsSync(end)) break;
  }
  return true;
}

function resolved(fullPath: string): string | undefined {
  // The other variant removes `name/..` before it knows whether the name is a link.
  return orNothing(() => realpathSync.native(fullPath));
}

/** Unlike `resolve`, keeps each `..`. */
function from(folder: string, target: string): string {
  return isAbsolute(target) ? target : folder + sep + target;
}
