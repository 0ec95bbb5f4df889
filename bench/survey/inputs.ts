/** Makes the inputs. They are untidy on purpose: odd counts, mixed sizes, deep folders and names in several scripts. */
import { hash, randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { NamedContent } from '../../test/harness/announce-contents.ts';
import { madeUpTorrent } from '../../test/harness/made-up-torrent.ts';

/** Multiples of the usual size, in the order of the measurements. */
export const SCALES = { small: 0.01, large: 10, usual: 1 } as const;
export type Size = keyof typeof SCALES;

/** Scripts find each under its name. */
export const USUAL = {
  /** Of the single file. */
  BYTES: 11_000_300,
  /** In the folder. */
  FILES: 1_000,
  /** On the list of a peer. */
  ITEMS: 70,
  CONTENTS: 4_300,
  /** In the largest swarm. */
  PEERS: 1_300,
  USERS: 3_700,
  /** On the allow-list. */
  HASHES: 11_000,
  RELEASES: 60,
} as const;
export type Counts = Readonly<Record<keyof typeof USUAL, number>>;

export interface Inputs {
  readonly size: Size;
  readonly counts: Counts;
  /** Holds `film.mkv`, `tree/`, `items/`, `releases/`, `users.csv` and `hashes.txt`. Scripts find it as `$IN`. */
  readonly folder: string;
  readonly contents: readonly NamedContent[];
}

const WORDS = [
  'Übung',
  'données 2027',
  '写真',
  'src',
  'Отчёт (копия)',
  'node-v26.x',
  'αρχείο',
  'a',
  'Übersicht & mehr',
];
const DEEPEST = 9;
const FILES_PER_FOLDER = 13;

export function makeInputs(size: Size, folder: string): Inputs {
  const scaled = Object.entries(USUAL).map(([name, usual]) => [name, Math.ceil(usual * SCALES[size])]);
  const counts: Counts = Object.fromEntries(scaled);
  const write = (path: string, data: string | Uint8Array) => {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), data);
  };
  write('film.mkv', randomBytes(counts.BYTES));
  write('tree/notes.txt', 'The file that changes.\n');
  for (const i of range(counts.FILES - 1)) write(join('tree', folderOf(i), `${nameOf(i)}.dat`), dataOf(i));
  for (const i of range(counts.ITEMS)) write(`items/${nameOf(i)}.item`, randomBytes(1 + sizeOf(i)));
  for (const i of range(counts.RELEASES)) {
    write(`releases/${i}.torrent`, madeUpTorrent(`${nameOf(i)}.iso`, 20 + sizeOf(i)).file);
  }
  const users = range(counts.USERS).map((i) => `member.${i}@example,${passkeyOf(i)},1\n`);
  write('users.csv', `id,passkey,enabled\n${users.join('')}`);
  const hashes = range(counts.HASHES).map((i) => `${hash('sha1', `content ${i}`)} ${nameOf(i)}\n`);
  write('hashes.txt', hashes.join(''));
  const contents = range(counts.CONTENTS).map((i) => {
    return { infoHash: hash('sha1', `content ${i}`, 'buffer'), name: `${nameOf(i)}.mkv`, size: 1 + sizeOf(i) * 4_099 };
  });
  return { size, counts, folder, contents };
}

export function passkeyOf(user: number): string {
  return hash('md5', `user ${user}`);
}

export function range(length: number): number[] {
  return Array.from({ length }, (_, i) => i);
}

function nameOf(i: number): string {
  return `${WORDS[i % WORDS.length]} ${i}`;
}

/** A third of the files share one folder. */
function folderOf(file: number): string {
  if (file % 3 === 0) return 'camera';
  const folder = Math.floor(file / FILES_PER_FOLDER);
  const parents = range(folder % DEEPEST).map((depth) => WORDS[(folder >> depth) % WORDS.length]);
  return join(...parents, nameOf(folder));
}

/** From 0 to 64 KiB, with as many files in each power of two. The multiplier is the golden ratio. */
function sizeOf(i: number): number {
  return Math.floor(2 ** (16 * ((i * 0.618_034) % 1))) - 1;
}

/** Half of the files can be compressed. */
function dataOf(i: number): Uint8Array {
  return i % 2 === 0 ? randomBytes(sizeOf(i)) : Buffer.alloc(sizeOf(i), `${nameOf(i)}\n`);
}
