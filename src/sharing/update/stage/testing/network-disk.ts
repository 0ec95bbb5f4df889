// Imitates what real mounts do with open files. test/platforms/homes checks the same on the real ones.

import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { dirname, join } from 'node:path';
import type { TestContext } from 'node:test';
import { SMB_DISKS } from '../../../../runtime/files/smb-share.ts';
import { Injected } from './disk-steps.ts';

/** `windows`: it refuses to move an open file, and nothing shows that beforehand. */
export type NetworkKind = 'nfs' | 'smb' | 'windows';

type Path = string | Buffer;

/** While it exists, all disks are of this kind. */
export class NetworkDisk {
  readonly #kind: NetworkKind;
  readonly #rename = fs.renameSync;
  readonly #unlink = fs.unlinkSync;
  /** The inodes that are open, and the paths that go when they are closed. */
  readonly #open = new Set<number>();
  readonly #doomed = new Set<string>();
  #deleted = 0;

  constructor(t: TestContext, kind: NetworkKind) {
    this.#kind = kind;
    t.mock.method(fs, 'renameSync', (from: Path, to: Path) => this.#renamed(String(from), String(to)));
    t.mock.method(fs, 'unlinkSync', (path: Path) => this.#unlinked(String(path)));
    if (kind === 'smb') t.mock.method(fs, 'statfsSync', () => ({ type: SMB_DISKS[0] }));
    syncBuiltinESMExports();
    t.after(() => {
      t.mock.restoreAll();
      syncBuiltinESMExports();
    });
  }

  /** As by a program that this machine cannot see. */
  open(path: string): void {
    this.#open.add(fs.lstatSync(path).ino);
  }

  /** @param top contains all files that were open */
  closeAll(top: string): void {
    const hidden = this.#filesIn(top).filter((path) => /\/\.nfs\w+$/.test(path));
    for (const path of [...hidden, ...this.#doomed]) this.#unlink(path);
    this.#open.clear();
    this.#doomed.clear();
  }

  #isOpen(path: string): boolean {
    return this.#open.has(fs.lstatSync(path, { throwIfNoEntry: false })?.ino ?? -1);
  }

  #filesIn(folder: string): string[] {
    return fs.readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((path) => join(folder, path));
  }

  #isKept(path: string): boolean {
    return this.#doomed.has(path) || (/\/\.nfs\w+$/.test(path) && this.#isOpen(path));
  }

  #unlinked(path: string): void {
    if (this.#isKept(path)) throw new Injected('EBUSY');
    if (!this.#isOpen(path)) this.#unlink(path);
    else if (this.#kind === 'smb') this.#doomed.add(path);
    else this.#rename(path, join(dirname(path), `.nfs${(this.#deleted++).toString(16).padStart(24, '0')}`));
  }

  #renamed(from: string, to: string): void {
    if (this.#isKept(from)) throw new Injected('EBUSY');
    if (this.#kind === 'windows' && this.#isOpen(from)) throw new Injected('EBUSY');
    const hasOpenFile = fs.lstatSync(from).isDirectory() && this.#filesIn(from).some((path) => this.#isOpen(path));
    if (hasOpenFile && this.#kind === 'smb') throw new Injected('EACCES');
    if (this.#isOpen(to)) {
      this.#unlinked(to);
      if (this.#kind !== 'nfs') throw new Injected('EACCES');
    }
    this.#rename(from, to);
  }
}
