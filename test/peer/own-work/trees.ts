import { hash } from 'node:crypto';
import * as fs from 'node:fs';
import { dirname, join } from 'node:path';

/** By path, all that a copy must have of an entry. */
export type Tree = Record<string, string>;

export const isWorkFolder = (name: string): boolean => name.startsWith('.swarmkeeper-');

/** Describes everything in a folder, except entries with ignored names and their contents. */
export function readTree(top: string, isIgnored: (name: string) => boolean = isWorkFolder): Tree {
  const tree: Tree = {};
  const visit = (folder: string) => {
    for (const name of fs.readdirSync(join(top, folder)).sort()) {
      if (isIgnored(name)) continue;
      const path = join(folder, name);
      tree[path] = describe(join(top, path));
      if (isFolder(tree[path])) visit(path);
    }
  };
  visit('');
  return tree;
}

export function isFolder(description: string): boolean {
  return description.startsWith('folder');
}

function describe(path: string): string {
  const stats = fs.lstatSync(path);
  const mode = (stats.mode & 0o777).toString(8);
  if (stats.isSymbolicLink()) return `link to ${fs.readlinkSync(path)}`;
  if (stats.isDirectory()) return `folder, mode ${mode}`;
  const digest = hash('sha1', fs.readFileSync(path)).slice(0, 8);
  return `file ${digest}, ${stats.size} bytes, mode ${mode}, time ${Math.round(stats.mtimeMs / 1_000)}`;
}

let lastTime = 1_700_000_000;

/** Gives a file a time that no other has. It is a whole second, which every disk stores exactly. */
export function touch(path: string): void {
  lastTime++;
  fs.utimesSync(path, lastTime, lastTime);
}

/** Changes a folder. Each value is the text of a file, `-> target` for a link, or null to delete the entry. */
export function change(top: string, entries: Readonly<Record<string, string | null>>): void {
  for (const [name, text] of Object.entries(entries)) {
    const path = join(top, name);
    fs.rmSync(path, { recursive: true, force: true });
    if (text === null) continue;
    fs.mkdirSync(dirname(path), { recursive: true });
    if (text.startsWith('-> ')) fs.symlinkSync(text.slice(3), path);
    else {
      fs.writeFileSync(path, text);
      touch(path);
    }
  }
}
