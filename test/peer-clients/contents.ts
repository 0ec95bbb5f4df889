import { createHash, randomFillSync, randomUUID } from 'node:crypto';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';

/** The piece length of all torrents in these tests. `share` also chooses it for small contents. */
export const PIECE_BYTES = 32 * 1024;
export const BLOCK_BYTES = 16 * 1024;
const MIB = 1024 * 1024;

/** A file, or a folder of files. */
export interface Content {
  readonly name: string;
  /** Size of each file in bytes, by its path below the folder. The path is '' if the content is a single file. */
  readonly files: Readonly<Record<string, number>>;
}

export function file(name: string, bytes: number): Content {
  return { name, files: { '': bytes } };
}

/** Contents with sizes and names that programs may handle differently. */
export function newContents(): Content[] {
  return [
    // The name must be unique, because the single random byte is sometimes the same as in another test.
    file(`one byte ${randomUUID()}`, 1),
    file('whole pieces.bin', 32 * PIECE_BYTES),
    file('a block over.bin', 8 * PIECE_BYTES + BLOCK_BYTES),
    file('a byte over.bin', 8 * PIECE_BYTES + BLOCK_BYTES + 1),
    file('Käse & 音楽 ♪ 100%.bin', 300_000),
    file('large.bin', 5 * MIB + 12_345),
    {
      name: 'folder',
      files: {
        'a.bin': MIB + 7,
        empty: 0,
        'deep/er/one byte': 1,
        'deep/er/empty too': 0,
        'deep/Übermaß/日本.txt': 70_000,
        'deep/two pieces': 2 * PIECE_BYTES,
        'z/last': 3 * BLOCK_BYTES,
      },
    },
  ];
}

/** The same without the large file, for tests whose subject is not the transfer. */
export function newSmallContents(): Content[] {
  return newContents().filter(({ name }) => name !== 'large.bin');
}

/** Writes the content with random bytes to `parent/name`. @returns that path */
export async function writeContent(parent: string, { name, files }: Content): Promise<string> {
  for (const [path, bytes] of Object.entries(files)) {
    const place = join(parent, name, path);
    await mkdir(dirname(place), { recursive: true });
    await writeFile(place, randomFillSync(new Uint8Array(bytes)));
  }
  return join(parent, name);
}

/** Returns the SHA-256 of each file at or below a path, by its relative path. */
export async function digest(path: string): Promise<Record<string, string>> {
  const entries = await readdir(path, { recursive: true, withFileTypes: true }).catch((error) => {
    if (error.code === 'ENOTDIR') return undefined;
    throw error;
  });
  if (entries === undefined) return { '': await hashOf(path) };
  const files = entries.filter((each) => each.isFile()).map((each) => join(each.parentPath, each.name));
  const hashed = files.sort().map(async (each) => [each.slice(path.length + 1), await hashOf(each)]);
  return Object.fromEntries(await Promise.all(hashed));
}

async function hashOf(path: string): Promise<string> {
  return createHash('sha256')
    .update(await readFile(path))
    .digest('hex');
}
