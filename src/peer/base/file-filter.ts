import { posix, sep } from 'node:path';
import type { ContentFile } from '../../bittorrent/files/file-table.ts';

type NamedFile = Pick<ContentFile, 'path' | 'torrentPath'>;

/** Says whether a file or folder inside a content matches. */
type Test = (way: string, name: string) => boolean;

/**
 * Returns a function that selects files of a content by exact names, or by patterns with `*`, `?`, `[]` and `**`. Both are compared with
 * the path inside the content's own folder, and those without a slash with the name alone. A folder selects everything in it.
 * A hidden name matches like any other.
 * The function needs all files of the content, because a text that is the exact name of one of them is no pattern.
 */
export function fileFilter(
  patterns: readonly string[],
): (file: NamedFile, index: number, all: Iterable<NamedFile>) => boolean {
  const known = new WeakMap<Iterable<NamedFile>, readonly Test[]>();
  return (file, _, all) => {
    const tests = known.get(all) ?? patterns.map((pattern) => testFor(pattern, all));
    known.set(all, tests);
    return tests.some((test) => matches(file, test));
  };
}

function testFor(typed: string, all: Iterable<NamedFile>): Test {
  const text = typed.normalize('NFC').replaceAll(sep, '/');
  const inside = posix.normalize(text).replace(/^\/|\/$/g, '');
  if (inside === '.' && text !== '') return () => true;
  const isPath = /^\.?\//.test(text) || inside.includes('/');
  const exact: Test = (way, name) => (isPath ? way : name) === inside;
  const glob: Test = (way, name) => matchesPattern(isPath ? way : name, inside);
  const isFound = (test: Test) => Iterator.from(all).some((file) => matches(file, test));
  if (isFound(exact)) return exact;
  // Lists of files show their paths with the name of the content first.
  const [first] = all;
  const top = `${(first.torrentPath ?? first.path)[0].normalize('NFC')}/`;
  return inside.startsWith(top) && !isFound(glob) ? testFor(`./${inside.slice(top.length)}`, all) : glob;
}

/** Node's wildcards skip names that begin with a dot. For those, a character that no name has stands for the dots on both sides. */
function matchesPattern(path: string, pattern: string): boolean {
  if (posix.matchesGlob(path, pattern)) return true;
  const masked = (text: string) => text.replaceAll('.', '\x01');
  // The dots of a range such as {1..9} are syntax.
  const withRanges = () =>
    pattern.replace(/\{-?\w+(?:\.\.-?\w+){1,2}\}|\./g, (found) => (found === '.' ? masked(found) : found));
  return /(?:^|\/)\./.test(path) && posix.matchesGlob(masked(path), withRanges());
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
