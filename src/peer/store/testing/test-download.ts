import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { mkdirSync, readFileSync, renameSync, statSync, unlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import type { TestContext } from 'node:test';
import type { SourceFile } from '../../../bittorrent/metainfo-create.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { PEER_FILE } from '../../base/peer-file.ts';
import { DiskFiles } from '../../disk/disk-files.ts';
import { FileError } from '../../disk/file-layer.ts';
import { hashOfPiece } from '../base/piece-hash.ts';
import { PeerDatabase } from '../database/database.ts';
import { PieceStore, type PieceStoreOptions } from '../pieces/piece-store.ts';
import { currentPath } from './part-path.ts';
import { type TestContent, testContent } from './test-content.ts';
import { writePiece } from './write-pieces.ts';

export const PIECE = 32 * 1024;

/** A download on a real disk, whose process can be killed at any time. */
export class KillableDownload {
  readonly folder: string;
  readonly content: TestContent;
  readonly #path = join(temporaryFolder(), PEER_FILE);
  readonly #files: DiskFiles;
  #database = PeerDatabase.open(this.#path);
  /** Holds from the next `restart` on. */
  options: Pick<PieceStoreOptions, 'isSequential' | 'purpose'> = {};
  store: PieceStore;

  constructor(
    t: TestContext,
    files: readonly SourceFile[],
    pieceLength = PIECE,
    isShared = false,
    disk = new DiskFiles({ folder: temporaryFolder() }),
  ) {
    this.#files = disk;
    this.folder = disk.folder;
    this.content = testContent(files, { pieceLength });
    const { sha1, metainfo } = this.content;
    this.#database.saveContent({ sha1, folder: this.folder, metainfo }, { name: 'content', isShared });
    this.store = this.#open();
    t.after(() => {
      this.#files.close();
      this.#database.close();
    });
  }

  /** Simulates killing the process and starting another one. */
  restart(before = (_database: PeerDatabase, _files: DiskFiles) => {}): void {
    this.#files.close();
    this.#database.close();
    this.#database = PeerDatabase.open(this.#path);
    before(this.#database, this.#files);
    this.store = this.#open();
  }

  /** Hashes the pieces of the files that have changed, as at the end of a download. */
  checkChanged(): void {
    this.store.markChanged();
    this.#checkUnverified(this.store);
  }

  /** Hashes all files again. @param meanwhile runs when the store has inspected the files, but has not read them yet */
  recheck(meanwhile = () => {}): void {
    this.store.markAllUnverified();
    meanwhile();
    this.#checkUnverified(this.store);
  }

  /** Closes all files. They are reopened when needed. */
  closeFiles(): void {
    this.#files.close();
  }

  /** Changes the database to the state that release 0.1.0 left. */
  forgetOwners(): void {
    const db = new DatabaseSync(this.#path);
    db.exec('DELETE FROM SAVED; DELETE FROM MADE');
    db.close();
  }

  /** Returns where a file is now, whether it is finished or not. */
  pathOf(name: string): string {
    return currentPath(join(this.folder, name), this.content.sha1);
  }

  /** Replaces a file with a new one, as many editors do when saving. */
  replace(name: string, bytes: Uint8Array): void {
    const path = this.pathOf(name);
    const bornAt = (file: string) => statSync(file, { bigint: true }).birthtimeNs;
    let saved = this.write('saved', bytes);
    // Some file systems have a clock that ticks only every 10 ms, and some record no time of birth at all.
    while (bornAt(path) > 0n && bornAt(saved) === bornAt(path)) {
      unlinkSync(saved);
      saved = this.write('saved', bytes);
    }
    renameSync(saved, path);
  }

  /** Creates or changes a file as the user would. */
  write(name: string, bytes: Uint8Array | string): string {
    const path = join(this.folder, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, bytes);
    return path;
  }

  /** Writes all pieces, as if peers had sent them. */
  putAll(): void {
    for (let piece = 0; piece < this.content.info.pieceCount; piece++)
      writePiece(this.store, piece, this.content.piece(piece));
    this.store.flush();
    this.store.makeEmptyFiles();
    this.store.finish();
  }

  assertComplete(): void {
    for (const [index, { path }] of [...this.content.info.files].entries()) {
      const there = readFileSync(join(this.folder, ...path));
      assert.ok(there.equals(this.content.file(index)), path.join('/'));
    }
  }

  #open(): PieceStore {
    const { info } = this.content;
    const store = PieceStore.open({ database: this.#database, files: this.#files, info, ...this.options });
    this.#checkUnverified(store);
    return store;
  }

  #checkUnverified(store: PieceStore): void {
    const { info } = this.content;
    for (const piece of [...store.unverified]) {
      const bytes = new Uint8Array(this.content.piece(piece).length);
      try {
        store.read(piece * info.pieceLength, bytes);
      } catch (error) {
        assert.ok(error instanceof FileError, String(error));
      }
      store.checked(piece, Buffer.compare(hash('sha1', bytes, 'buffer'), hashOfPiece(info, piece)) === 0);
    }
  }
}
