import { type Manifest, sharedPathOf } from './manifest.ts';

/**
 * Returns whether two manifests have the same paths with the same chunks, in any order. False if a file with bytes has no chunks. Equal
 * chunks are a hint, and only piece hashes prove that the bytes are equal.
 */
export function haveSameChunks(one: Manifest, other: Manifest): boolean {
  const [ours, theirs] = [chunksByPath(one), chunksByPath(other)];
  return ours.size === theirs.size && ours.entries().every(([path, chunks]) => chunks && chunks === theirs.get(path));
}

function chunksByPath({ info, chunks: { first, hashes } }: Manifest): Map<string, string | undefined> {
  const byPath = new Map<string, string | undefined>();
  for (const [index, file] of info.files.entries()) {
    if (file.kind !== 'file') continue;
    const own = hashes.subarray(first[index], first[index + 1]);
    byPath.set(sharedPathOf(file).join('/'), own.length > 0 || file.length === 0 ? `${file.length} ${own}` : undefined);
  }
  return byPath;
}
