import { chmodSync, existsSync, mkdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import type { Random } from '../../../src/runtime/testing/random.ts';
import { isDatabase } from './database-programs.ts';
import { change, isFolder, readTree, touch } from './trees.ts';

/** Some versions delete this folder, and later ones bring it back. */
export const PASSING = 'passing';
/** The folders in which the user works. They stay folders that the user may write to. */
export const PLACES = ['', 'lasting', `${PASSING}/inner`];

/** Few names, so that files, links and folders often take each other's place. */
const NAMES = ['a', 'b', 'c.txt', 'd.txt'];
const LONGEST_PATH = 4;

/** A text whose first line has the length of the rest, so that a reader can tell whether it is whole. */
function wholeText(body: string): string {
  return `${body.length}\n${body}`;
}

/** Turns the source into its next version. All versions have `constant` and `changing` in the first two places. */
export function writeVersion(source: string, number: number, random: Random): void {
  const line = () => `version ${number}, ${random.integer(1e5, 1e6)};`;
  const text = () => line().repeat(random.pick([1, 1, 900, 2_000]));
  if (number === 1) change(source, { constant: wholeText(line()), 'lasting/constant': wholeText(line()) });
  // The first deletion comes early enough for a short run.
  if (number === 1 || number === 4 || random.chance(0.15)) {
    change(source, existsSync(join(source, PASSING)) ? { [PASSING]: null } : { [`${PASSING}/inner/a`]: text() });
  }
  for (let count = number === 1 ? 30 : random.integer(3, 10); count > 0; count--) changeOne(source, random, text);
  change(source, { changing: wholeText(line()), 'lasting/changing': wholeText(line()) });
}

function changeOne(source: string, random: Random, text: () => string): void {
  const tree = readTree(source, isDatabase);
  const paths = Object.keys(tree);
  const folders = ['', ...paths.filter((path) => isFolder(tree[path]) && path.split('/').length < LONGEST_PATH)];
  const fresh = join(random.pick(folders), random.pick(NAMES));
  const free = paths.filter((path) => NAMES.includes(path.split('/').at(-1)!));
  if (free.length === 0) {
    change(source, { [fresh]: text() });
    return;
  }
  const old = random.pick(free);
  const at = (path: string) => join(source, path);
  const addFolder = (mode: number) => {
    change(source, { [fresh]: null });
    mkdirSync(at(fresh), mode);
    for (const name of NAMES) if (random.chance(0.4)) change(source, { [join(fresh, name)]: text() });
  };
  const rename = () => {
    if (`${fresh}/`.startsWith(`${old}/`) || old.startsWith(`${fresh}/`)) return;
    change(source, { [fresh]: null });
    renameSync(at(old), at(fresh));
  };
  const changeAttributes = () => {
    if (isFolder(tree[old])) chmodSync(at(old), random.pick([0o755, 0o700, 0o555, 0o500]));
    else if (tree[old].startsWith('link')) change(source, { [old]: '-> constant' });
    else if (random.chance(0.3)) touch(at(old));
    else chmodSync(at(old), random.pick([0o644, 0o600, 0o755, 0o444]));
  };
  random.pick([
    () => change(source, { [fresh]: random.chance(0.1) ? '' : text() }),
    () => change(source, { [old]: text() }),
    () => change(source, { [old]: null }),
    () => change(source, { [fresh]: `-> ${random.pick(['changing', 'nothing'])}` }),
    () => addFolder(0o755),
    () => addFolder(0o555),
    rename,
    changeAttributes,
    changeAttributes,
  ])();
}
