// Exclusions add up. Each command brings a set of its own, and a path is left out if any set excludes it. So a pattern with `!`
// cannot bring back what an earlier command has excluded. Only `include` or a tick lifts that.

import { isDeepStrictEqual } from 'node:util';
import { isEditorCopy } from './editor-copies.ts';
import { GitPatterns } from './git-patterns.ts';
import type { Exclusions, SourceChoices } from './source.ts';
import { Ticks, ticked } from './ticks.ts';
import { meaningsOf } from './typed-patterns.ts';

/** Returns the sets of earlier commands, without what these choices lift. */
export function stillRemembered({ remembered = [], include = [], ticks = [] }: SourceChoices): Exclusions[] {
  const lifts = [...include.map(ticked), ...new Ticks(ticks).list.filter(({ isTicked }) => isTicked)];
  return remembered
    .map((set) => ({ ...set, ticks: new Ticks([...set.ticks, ...lifts]).list }))
    .filter(excludesAnything);
}

/**
 * Returns the set of the choices themselves. An included folder does not overrule their patterns for its files, unless they exclude
 * that folder.
 * @param root the absolute path of the shared folder
 */
export function ownExclusions({ exclude = [], include = [], ticks = [] }: SourceChoices, root: string): Exclusions {
  const patterns = include.length > 0 ? patternsOf(exclude, root) : undefined;
  const isExcluded = (path: string) => isEditorCopy(path) || patterns!.ignores(path) || patterns!.ignores(`${path}/`);
  const excluded = include.filter((path) => path !== '' && isExcluded(path));
  return { root, exclude, ticks: new Ticks([...excluded.map(ticked), ...ticks]).list };
}

/** Returns the sets that a later command must apply after one with these choices. */
export function allExclusions(choices: SourceChoices, root: string): Exclusions[] {
  return addUp([...stillRemembered(choices), ownExclusions(choices, root)]);
}

/** Drops what a later set repeats, so that repeating a command adds nothing. */
export function addUp(sets: readonly Exclusions[]): Exclusions[] {
  const add = (earlier: Exclusions[], set: Exclusions) => [...earlier.map((each) => without(each, set)), set];
  return sets.reduce(add, []).filter(excludesAnything);
}

export function patternsOf(exclude: readonly string[], root: string): GitPatterns {
  return GitPatterns.of(exclude.flatMap((pattern) => meaningsOf(pattern, root)));
}

function without(earlier: Exclusions, later: Exclusions): Exclusions {
  if (isDeepStrictEqual(earlier, later)) return { ...earlier, exclude: [], ticks: [] };
  const lifted = new Ticks(earlier.ticks);
  const liftsMore = later.ticks.some(({ path, isTicked }) => isTicked && !lifted.at(path));
  if (liftsMore || earlier.root !== later.root) return earlier;
  if (isDeepStrictEqual(earlier.exclude, later.exclude)) return { ...earlier, exclude: [] };
  // With `!`, the patterns have their meaning only together.
  if ([...earlier.exclude, ...later.exclude].some((pattern) => pattern.startsWith('!'))) return earlier;
  return { ...earlier, exclude: earlier.exclude.filter((pattern) => !later.exclude.includes(pattern)) };
}

function excludesAnything({ exclude, ticks }: Exclusions): boolean {
  if (ticks.some(({ isTicked }) => !isTicked)) return true;
  return exclude.length > 0 && !ticks.some(({ path }) => path === '');
}
