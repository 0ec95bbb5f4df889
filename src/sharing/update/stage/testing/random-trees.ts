import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { lstatSync, mkdirSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Random } from '../../../../runtime/testing/random.ts';

// Folders as plain data, and random changes of a publisher and of a user. Both choose among few names, so that they often collide.

/** By path: the text of a file, `-> target` for a link, or FOLDER. */
export type TreeTexts = ReadonlyMap<string, string>;
export const FOLDER = '/';

const NAMES = ['a', 'b', 'c.txt', 'd.txt'];
/** An update creates each file under this hidden name, and moves it away with its next call. No user works in it. */
const TEMPORARY = '.swarmkeeper-new-';

export function readEntries(top: string, way = ''): Map<string, string> {
  const entries = new Map<string, string>();
  for (const entry of readdirSync(join(top, way), { withFileTypes: true })) {
    const path = way + entry.name;
    if (entry.isSymbolicLink()) entries.set(path, `-> ${readlinkSync(join(top, path))}`);
    else entries.set(path, entry.isFile() ? readFileSync(join(top, path), 'latin1') : FOLDER);
    if (entry.isDirectory()) for (const [inner, text] of readEntries(top, `${path}/`)) entries.set(inner, text);
  }
  return entries;
}

/** Adds the folders that lead to the entries. */
export function entriesOf(given: Readonly<Record<string, string>>): TreeTexts {
  const entries = new Map<string, string>();
  for (const path of Object.keys(given).sort()) put(entries, path, given[path]);
  return entries;
}

/** Makes a folder hold exactly these entries, and leaves those alone that it has. */
export function writeEntries(top: string, entries: TreeTexts): void {
  mkdirSync(top, { recursive: true });
  const before = readEntries(top);
  for (const [path, text] of [...before].reverse()) {
    if (entries.get(path) !== text) fs.rmSync(join(top, path), { recursive: true, force: true });
  }
  for (const [path, text] of [...entries].sort()) {
    if (before.get(path) === text) continue;
    mkdirSync(text === FOLDER ? join(top, path) : dirname(join(top, path)), { recursive: true });
    if (text.startsWith('-> ')) fs.symlinkSync(text.slice(3), join(top, path));
    else if (text !== FOLDER) fs.writeFileSync(join(top, path), text, 'latin1');
  }
}

/** Returns the next version of a folder. It has a file that says which one it is. */
export function changedEntries(before: TreeTexts, random: Random, number: number): TreeTexts {
  const entries = new Map(before);
  const text = () => `version ${number}, ${random.integer(1e5, 1e6 - 1)};`.repeat(random.pick([0, 1, 1, 900, 2_000]));
  for (let count = random.integer(1, 5); count > 0; count--) {
    const old = entries.size > 0 ? random.pick([...entries.keys()]) : 'a';
    const oldText = entries.get(old) ?? FOLDER;
    random.pick([
      () => put(entries, randomPath(random), text()),
      () => put(entries, randomPath(random), text()),
      () => put(entries, old, text()),
      () => put(entries, old, oldText.length > 10 ? oldText.slice(0, -1) + (number % 10) : text()),
      () => put(entries, randomPath(random), FOLDER),
      () => put(entries, randomPath(random), `-> ${random.pick(NAMES)}`),
      () => remove(entries, old),
      () => {
        remove(entries, old);
        put(entries, randomPath(random), oldText);
      },
    ])();
  }
  put(entries, random.pick(['number', 'a/number']), `number ${number}`);
  return entries;
}

/** Works in a folder, and remembers what it has written. */
export class EditingUser {
  readonly #top: string;
  readonly #random: Random;
  /** Texts that must be in some file or link. */
  readonly #written = new Set<string>();
  /** Paths whose entries it has changed, created or deleted, since the test cleared this. */
  readonly touched = new Set<string>();
  #count = 0;

  constructor(top: string, random: Random) {
    this.#top = top;
    this.#random = random;
  }

  work(): void {
    const random = this.#random;
    const entries = readEntries(this.#top);
    const isFile = (path: string) => lstatSync(join(this.#top, path)).isFile();
    const files = [...entries.keys()].filter((path) => isFile(path) && !path.includes(TEMPORARY));
    const [old, fresh] = [files.length > 0 ? random.pick(files) : undefined, randomPath(random)];
    const isFree = !entries.has(fresh) && parentsOf(fresh).every((path) => (entries.get(path) ?? FOLDER) === FOLDER);
    if (isFree && (old === undefined || random.chance(0.4))) this.add(fresh, random.chance(0.2));
    else if (old !== undefined)
      this.edit(old, random.pick(['append', 'overwrite', 'save', 'delete', 'touch'] as const));
  }

  add(path: string, isLink = false): void {
    const at = join(this.#top, path);
    mkdirSync(dirname(at), { recursive: true });
    if (isLink) fs.symlinkSync(this.#newText(), at);
    else fs.writeFileSync(at, this.#newText());
    for (const each of [...parentsOf(path), path]) this.touched.add(each);
  }

  /** `overwrite` keeps the length, and `save` replaces the file as editors do. */
  edit(path: string, how: 'append' | 'overwrite' | 'save' | 'delete' | 'touch'): void {
    const at = join(this.#top, path);
    const before = readFileSync(at, 'latin1');
    if (how === 'append') fs.appendFileSync(at, this.#newText());
    else if (how !== 'touch') for (const text of this.#written) if (before.includes(text)) this.#written.delete(text);
    if (how === 'overwrite') fs.writeFileSync(at, this.#newText().padEnd(before.length));
    if (how === 'save') {
      fs.writeFileSync(`${at}~`, this.#newText());
      fs.renameSync(`${at}~`, at);
    }
    if (how !== 'touch') this.touched.add(path);
    if (how === 'delete') fs.unlinkSync(at);
    // A test is faster than the clock of some file systems.
    else fs.utimesSync(at, new Date(), 1_800_000_000 + ++this.#count);
  }

  /** Returns whether a folder has all of a version, apart from what this user has done to it. */
  sees(entries: TreeTexts, version: TreeTexts): boolean {
    return [...version].every(([path, text]) => this.touched.has(path) || entries.get(path) === text);
  }

  /** Asserts that nothing is lost that it has written, and that all other files are as published. */
  check(published: TreeTexts): void {
    const entries = readEntries(this.#top);
    const all = [...entries.values()].join('\n');
    for (const text of this.#written) assert.ok(all.includes(text), `${text} is lost`);
    for (const [path, text] of published) assert.equal(entries.get(path), text, path);
  }

  /** Returns the files and links that are neither published nor have anything of the user. */
  strays(published: TreeTexts): string[] {
    const isStray = ([path, text]: [string, string]) =>
      !published.has(path) && text !== FOLDER && !text.includes('<user');
    return [...readEntries(this.#top)].filter(isStray).map(([path]) => path);
  }

  #newText(): string {
    const text = `<user ${++this.#count}>`;
    this.#written.add(text);
    return text;
  }
}

function randomPath(random: Random): string {
  return Array.from({ length: random.integer(1, 3) }, () => random.pick(NAMES)).join('/');
}

function parentsOf(path: string): string[] {
  return [...path.matchAll(/\//g)].map(({ index }) => path.slice(0, index));
}

function put(entries: Map<string, string>, path: string, text: string): void {
  if (text !== FOLDER) remove(entries, path);
  for (const parent of parentsOf(path)) entries.set(parent, FOLDER);
  entries.set(path, text);
}

function remove(entries: Map<string, string>, path: string): void {
  for (const each of [...entries.keys()]) if (each === path || each.startsWith(`${path}/`)) entries.delete(each);
}
