import { lstatSync, mkdirSync, readdirSync, readlinkSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** Creates entries below a folder, and returns it. `a/` is a folder, `a -> b` a link, and anything else a file that holds its path. */
export function makeEntries(folder: string, ...entries: readonly string[]): string {
  for (const entry of entries) {
    const [path, target] = entry.split(' -> ');
    const fullPath = join(folder, path);
    mkdirSync(path.endsWith('/') ? fullPath : dirname(fullPath), { recursive: true });
    if (target !== undefined) symlinkSync(target, fullPath);
    else if (!path.endsWith('/')) writeFileSync(fullPath, path);
  }
  return folder;
}

/** Lists everything below a folder, sorted, in the form of `makeEntries`. */
export function listEntries(folder: string, way = ''): string[] {
  return readdirSync(join(folder, way), { withFileTypes: true })
    .flatMap((entry) => {
      const path = way + entry.name;
      if (entry.isSymbolicLink()) return `${path} -> ${readlinkSync(join(folder, path))}`;
      return entry.isDirectory() ? [`${path}/`, ...listEntries(folder, `${path}/`)] : path;
    })
    .sort();
}

export function attributesOf(...path: readonly string[]): { mode: number; mtimeUs: number } {
  const { mode, mtimeNs } = lstatSync(join(...path), { bigint: true });
  return { mode: Number(mode) & 0o7777, mtimeUs: Number(mtimeNs / 1_000n) };
}

/** Runs synchronous code without the rights of root, who may read and write everything. */
export function asOrdinaryUser<Result>(act: () => Result): Result {
  if (process.geteuid?.() !== 0) return act();
  process.seteuid!(65_534);
  try {
    return act();
  } finally {
    process.seteuid!(0);
  }
}
