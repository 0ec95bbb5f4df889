// Patterns of `--exclude` are typed in a shell, which completes paths. A pattern that misses what the user meant would expose it, so each
// one counts with all of its meanings.

import { realpath } from 'node:fs/promises';
import { isAbsolute, sep } from 'node:path';

/** `./` and `../` at the start of a path. */
const CLIMB = /^(?:\.\.?\/)+/;

/**
 * Returns the patterns of git that a typed one may mean: `./build`, `lesson/answers` for the folder `lesson`, and `take[1].wav` as an
 * exact name.
 * @param root the absolute path of the shared folder
 */
export function meaningsOf(typed: string, root: string): string[] {
  const { sign, pattern } = parse(typed);
  const path = pattern.replace(CLIMB, '/');
  const meanings = [path.replace(/^#/, '\\#')];
  const names = root.normalize('NFC').split(sep);
  for (let first = 0; first < names.length; first++) {
    const way = `${names.slice(first).join('/')}/`;
    const start = [way, `/${way}`].find((each) => path.startsWith(each) && path.length > each.length);
    if (start) meanings.push(`/${path.slice(start.length)}`);
  }
  const exact = meanings.filter((each) => each.includes('[')).map((each) => each.replace(/(?<!\\)[[\]]/g, '\\$&'));
  return [...meanings, ...exact].map((each) => sign + each);
}

/**
 * Returns the last name of a pattern, if the names before it may lead to this folder; `./private` and `app/private` both give `private`.
 * @param folder absolute
 */
export function nameIn(folder: string, typed: string): string[] {
  const { sign, pattern } = parse(typed);
  const last = pattern.slice(0, -1).lastIndexOf('/') + 1;
  const way = pattern.slice(0, last).replace(CLIMB, '');
  const whole = parse(folder + sep).pattern;
  return whole === way || whole.endsWith(`/${way}`) ? [sign + pattern.slice(last)] : [];
}

/**
 * Returns the patterns, and adds a spelling that begins with `root` for each absolute one that leads there through other links. For
 * example, `$PWD` keeps the links that the path of `.` has lost.
 */
export async function withSpellingsOf(root: string, exclude: readonly string[]): Promise<string[]> {
  const real = (path: string) => realpath(path).catch(() => path);
  const top = await real(root);
  const patterns: string[] = [];
  for (const typed of exclude) {
    patterns.push(typed);
    const sign = typed.startsWith('!') ? '!' : '';
    const path = typed.slice(sign.length);
    if (!isAbsolute(path) || path.startsWith(root + sep)) continue;
    const names = path.split(sep);
    for (let count = 2; count <= names.length; count++) {
      if ((await real(names.slice(0, count).join(sep))) !== top) continue;
      patterns.push(sign + [root, ...names.slice(count)].join(sep));
      break;
    }
  }
  return patterns;
}

/** Also removes the `//` and `/./` that appear when a script joins paths. */
function parse(typed: string): { sign: string; pattern: string } {
  const sign = typed.startsWith('!') ? '!' : '';
  const pattern = typed.slice(sign.length).normalize('NFC').replaceAll(sep, '/');
  return { sign, pattern: pattern.replace(/\/(?:\.?\/)+/g, '/') };
}
