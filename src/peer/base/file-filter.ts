import { posix, sep } from 'node:path';
import type { ContentFile } from '../../bittorrent/content-layout.ts';

type NamedFile = Pick<ContentFile, 'path' | 'torrentPath'>;

/** Says whether a file or folder inside a content matches. */
type Test = (way: string, name: string) => boolean;

/**
 * Returns a function that selects files of a content by exact names, or by patterns with `*`, `?`, `[]` and `**`. Both are compared with
 * the path inside the content's own folder, and those without a slash with the name alone. A folder selects everything in it.
 * The function needs all files of the content, because a text that is the exact name of one of them is no pattern.
 */
export function fileFilter(
  patterns: readonly string[],
): (file: NamedFile, index: number, all: readonly NamedFile[]) => boolean {
  const known = new WeakMap<readonly NamedFile[], readonly Test[]>();
  return (file, _, all) => {
    const tests = known.get(all) ?? patterns.map((pattern) => testFor(pattern, all));
    known.set(all, tests);
    return tests.some((test) => matches(file, test));
  };
}

function testFor(typed: string, all: readonly NamedFile[]): Test {
  const text = typed.normalize('NFC').replaceAll(sep, '/');
  const inside = posix.normalize(text).replace(/^\/|\/$/g, '');
  if (inside === '.' && text !== '') return () => true;
  const isPath = /^\.?\//.test(text) || inside.includes('/');
  const exact: Test = (way, name) => (isPath ? way : name) === inside;
  const glob: Test = (way, name) => posix.matchesGlob(isPath ? way : name, inside);
  const isFound = (test: Test) => all.some((file) => matches(file, test));
  if (isFound(exact)) return exact;
  // Lists of files show their paths with the name of the content first.
  const top = `${(all[0].torrentPath ?? all[0].path)[0].normalize('NFC')}/`;
  return inside.startsWith(top) && !isFound(glob) ? testFor(`./${inside.slice(top.length)}`, all) : glob;
}

function matches({ path, torrentPath }: NamedFile, test: Test): boolean {
  const whole = torrentPath ?? path;
  let way = '';
  return (whole.length > 1 ? whole.slice(1) : whole).some((each) => {
    const name = each.normalize('NFC');
    way += way === '' ? name : `/${name}`;
    return test(way, name);
  });
}
