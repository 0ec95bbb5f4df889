import assert from 'node:assert/strict';
import { hash, randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, describe, it } from 'node:test';
import { formatInfoHash } from '../../../bittorrent/info-hash.ts';
import { atOnce } from '../../../runtime/steps.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { TEST_MTIME_US, testManifest } from '../../base/manifest/testing/test-manifest.ts';
import { PEER_FILE } from '../../base/peer-file.ts';
import { DiskFiles } from '../../disk/disk-files.ts';
import { FileError, type FileLayer } from '../../disk/file-layer.ts';
import { asOrdinaryUser } from '../../disk/tree/testing/disk-tree.ts';
import { hashOfPiece } from '../base/piece-hash.ts';
import { PeerDatabase } from '../database/database.ts';
import { LostPiecesError } from '../database/piece-rows.ts';
import { writePiece } from '../testing/write-pieces.ts';
import { AppliedManifest } from './applied-manifest.ts';
import { PieceStore } from './piece-store.ts';

const PIECE = 32 * 1024;
const FILES = {
  a: { bytes: randomBytes(100), mode: 0o444 },
  b: { bytes: Buffer.concat([randomBytes(1.5 * PIECE), Buffer.alloc(PIECE)]), mode: 0o400 },
  c: { bytes: Buffer.alloc(0), mode: 0o600 },
  d: { bytes: randomBytes(PIECE), mode: 0o755 },
};
const { info, metainfo, manifest, data } = testManifest(FILES, { pieceLength: PIECE });
const sha1 = formatInfoHash(info.infoHash);
const CHANGES = new Set(['create', 'createWith', 'resize', 'write', 'setAttributes', 'rename', 'remove', 'sync']);
/** Piece 1 is correct, so that it is copied. */
const MINE = {
  a: randomBytes(100),
  b: Buffer.from(FILES.b.bytes).fill('x', 2 * PIECE),
  c: Buffer.from('notes'),
  d: randomBytes(PIECE),
};

type Fault = 'a kill' | 'a full disk and a restart' | 'a full disk';
type Way = 'new' | 'sequential' | 'overwriting';

/** Returns a disk that fails instead of the change with this number. After a kill, every call fails. */
function failing(disk: DiskFiles, fault: Fault, step: number): { files: FileLayer; hasFailed: () => boolean } {
  let steps = 0;
  const files = new Proxy(disk, {
    get:
      (_, name: keyof FileLayer) =>
      (...given: unknown[]) => {
        const isNow = CHANGES.has(name) && steps++ === step;
        if (fault === 'a kill' && steps > step) throw new Error('killed');
        if (isNow) throw new FileError('DISK_FULL', disk.folder, 'the disk is full');
        return Reflect.apply(disk[name], disk, given);
      },
  });
  return { files, hasFailed: () => steps > step };
}

/** One run of a peer. */
function run(folder: string, dataFolder: string, files: FileLayer, way: Way, fault?: Fault): void {
  const database = PeerDatabase.open(join(dataFolder, PEER_FILE));
  try {
    database.saveContent({ sha1, folder, metainfo }, { name: info.name, isShared: false });
    database.saveManifest(sha1, 'first', manifest.bytes);
    const isSequential = way === 'sequential';
    const store = PieceStore.open({ database, files, info, isSequential, groupBytes: 2 * PIECE });
    const applied = new AppliedManifest({ database, store, info, folder });
    const permission = { overwrite: way === 'overwriting' };
    try {
      download(store, applied, permission);
    } catch (error) {
      if (fault !== 'a full disk') throw error;
      if (error instanceof LostPiecesError) store.markAllUnverified();
      else assert.equal((error as FileError).code, 'DISK_FULL');
      download(store, applied, permission);
    } finally {
      if (fault !== 'a kill') store.close();
    }
  } finally {
    database.close();
  }
}

/** Makes the calls that a download makes when it starts or resumes. */
function download(store: PieceStore, applied: AppliedManifest, permission: { overwrite: boolean }): void {
  for (const piece of [...store.unverified]) store.checked(piece, isRight(store, piece));
  atOnce(applied.prepare());
  store.claim(permission.overwrite);
  permission.overwrite = false;
  for (let piece = 0; piece < info.pieceCount; piece++) writePiece(store, piece, bytesOf(piece));
  store.flush();
  assert.deepEqual(store.markChanged(), []);
  atOnce(applied.prepare());
  store.makeEmptyFiles();
  assert.deepEqual([...store.finish(), ...atOnce(applied.finish())], []);
}

function bytesOf(piece: number): Buffer {
  return data.subarray(piece * PIECE, (piece + 1) * PIECE);
}

function isRight(store: PieceStore, piece: number): boolean {
  const bytes = new Uint8Array(bytesOf(piece).length);
  try {
    store.read(piece * PIECE, bytes);
  } catch (error) {
    if (!(error instanceof FileError)) throw error;
    return false;
  }
  return hash('sha1', bytes, 'buffer').equals(hashOfPiece(info, piece));
}

/** @returns false if the download has no step with this number */
function interrupt(way: Way, fault: Fault, step: number): boolean {
  const disk = new DiskFiles({ folder: temporaryFolder() });
  const [top, dataFolder] = [join(disk.folder, info.name), temporaryFolder()];
  if (way === 'overwriting') {
    mkdirSync(top);
    for (const [name, bytes] of Object.entries(MINE)) writeFileSync(join(top, name), bytes);
  }
  const { files, hasFailed } = failing(disk, fault, step);
  try {
    run(disk.folder, dataFolder, files, way, fault);
  } catch (error) {
    if (!hasFailed() || fault === 'a full disk') throw new Error(`step ${step}`, { cause: error });
    disk.close();
    if (way !== 'sequential') assertWhole(top, way === 'overwriting' ? MINE : {}, step);
    run(disk.folder, dataFolder, disk, way);
  }
  disk.close();
  const found = readdirSync(top).map((name) => {
    const { mode, mtimeMs } = statSync(join(top, name));
    return [name, hash('sha1', readFileSync(join(top, name))), mode & 0o777, Math.round(mtimeMs) * 1000];
  });
  const wanted = Object.entries(FILES).map(([name, { bytes, mode }]) => [
    name,
    hash('sha1', bytes),
    mode,
    TEST_MTIME_US,
  ]);
  assert.deepEqual({ step, files: found.sort() }, { step, files: wanted });
  return hasFailed();
}

/** Each final name has the complete file, or still what it had before. */
function assertWhole(top: string, former: Readonly<Record<string, Buffer>>, step: number): void {
  for (const [name, { bytes }] of Object.entries(FILES)) {
    const there = existsSync(join(top, name)) ? readFileSync(join(top, name)) : undefined;
    const isAsBefore = there ? former[name]?.equals(there) : former[name] === undefined;
    assert.ok(isAsBefore || there?.equals(bytes), `${name} is not whole after step ${step}`);
  }
}

describe('A download that is interrupted at any step', { skip: process.platform === 'win32' }, () => {
  before(() => process.umask(0o022));

  for (const way of ['new', 'sequential', 'overwriting'] as const) {
    for (const fault of ['a kill', 'a full disk and a restart', 'a full disk'] as const) {
      it(`by ${fault} resumes to an exact copy, if it is ${way}`, () =>
        asOrdinaryUser(() => {
          let step = 0;
          while (interrupt(way, fault, step)) step++;
          assert.ok(step > 10, `${step} steps`);
        }));
    }
  }
});
