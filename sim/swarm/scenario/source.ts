import { createCipheriv } from 'node:crypto';
import type { Random } from '../../../src/runtime/testing/random.ts';
import type { Disk } from '../world/disk.ts';
import type { Machine } from '../world/machine.ts';

export const NAME = 'lesson';
export const SOURCE_PATH = `/home/${NAME}`;
const FILE_NAMES = ['a', 'b', 'c', 'in/d', 'in/e'];
const LENGTHS = [0, 100, 5_000, 32_768, 40_000, 70_000];

/** Like `random.bytes`, but fast. */
export function noise(random: Random, length: number): Buffer {
  return createCipheriv('aes-128-ctr', random.bytes(16), Buffer.alloc(16)).update(Buffer.alloc(length));
}

/** Returns the bytes of the files and the targets of the links at a path, by their paths from there. */
export function readTree(disk: Disk, path: string): Map<string, Buffer> {
  const top = disk.find(path);
  if (top?.kind !== 'folder') return new Map(top && [['', top.bytes]]);
  const files = top.walk().filter(([, { kind }]) => kind !== 'folder');
  return new Map(files.map(([name, { bytes }]) => [name, bytes]));
}

/** The file or folder that the publisher works on. It has a few pieces. */
export class Source {
  readonly #machine: Machine;
  readonly #random: Random;
  readonly #isFolder: boolean;

  constructor(machine: Machine) {
    this.#machine = machine;
    this.#random = machine.world.random;
    this.#isFolder = this.#random.chance(0.8);
    this.#write(this.#first, this.#random.integer(1, 100_000));
    if (!this.#isFolder) return;
    for (const name of FILE_NAMES.slice(1)) if (this.#random.chance(0.5)) this.#write(`${SOURCE_PATH}/${name}`);
  }

  /** Changes, adds, renames or deletes a file, or adds or deletes a link, which leaves the sha1 as it is. */
  change(withLinks: boolean): void {
    const { disk } = this.#machine;
    const random = this.#random;
    const path = `${SOURCE_PATH}/${random.pick(FILE_NAMES.slice(1))}`;
    const link = `${SOURCE_PATH}/link`;
    const kind = this.#isFolder
      ? random.pick(['append', 'append', 'write', 'delete', 'rename', withLinks ? 'link' : 'write'])
      : 'append';
    this.#machine.log(`changes the source: ${kind}`);
    if (kind === 'append') disk.save(this.#first, Buffer.concat([disk.find(this.#first)!.bytes, noise(random, 900)]));
    else if (kind === 'link' && disk.find(link)) disk.remove(link);
    else if (kind === 'link') disk.create(link, 'symlink', 'link', 0o777).bytes = Buffer.from('a');
    else if (kind === 'write' || !disk.find(path)) this.#write(path);
    else if (kind === 'delete') disk.remove(path);
    else disk.rename(path, `${SOURCE_PATH}/moved`);
  }

  /** This file always exists. */
  get #first(): string {
    return this.#isFolder ? `${SOURCE_PATH}/a` : SOURCE_PATH;
  }

  #write(path: string, length = this.#random.pick(LENGTHS)): void {
    this.#machine.disk.save(path, noise(this.#random, length));
  }
}
