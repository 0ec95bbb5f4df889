import assert from 'node:assert/strict';
import { renameSync, utimesSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { describe, it } from 'node:test';
import type { FileTable } from '../../../bittorrent/files/file-table.ts';
import { tableOf } from '../../../bittorrent/files/table-builder.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { DiskFiles } from '../../disk/disk-files.ts';
import { FileError, type FileLayer } from '../../disk/file-layer.ts';
import { PowerCutFiles } from '../testing/storage-faults.ts';
import { statesOf } from '../testing/test-content.ts';
import { PartNames } from './part-names.ts';
import { RECHECK_MS, type Seal, SealedFiles } from './sealed-files.ts';

const threeBytes = (name: string) => ({ path: [name], length: 3 });
const SINGLE = tableOf('a', [{ path: [], length: 3 }]);

/** Returns files that have their final names, and a function that seals some of them. */
function sealable(all: FileTable, layer: FileLayer, now = () => 0) {
  const seals = new Map<number, Seal>();
  const sealOf = (index: number) => (seals.has(index) ? seals.get(index) : null);
  const files = new SealedFiles(all, layer, new PartNames(all, '0'.repeat(40)), sealOf, now);
  const seal = (states: Iterable<readonly [number, Seal]>) => {
    for (const [index, state] of states) seals.set(index, state);
  };
  return Object.assign(files, { seal });
}

function setting() {
  const layer = new PowerCutFiles();
  for (const name of ['a', 'b']) layer.place(['top', name], Uint8Array.of(1, 2, 3));
  const all = tableOf('top', [threeBytes('a'), threeBytes('b'), { path: ['empty'], length: 0 }]);
  let now = 0;
  const files = sealable(all, layer, () => now);
  const read = (index = 0) => files.read(index, 0, new Uint8Array(3));
  const wait = () => {
    now += RECHECK_MS;
  };
  const seal = () => files.seal(statesOf({ files: all }, layer).entries());
  return { layer, files, read, wait, seal };
}
const refusal = (code: string) => (error: unknown) => error instanceof FileError && error.code === code;

describe('Files read for uploads', () => {
  it('may change until they are sealed', () => {
    const { layer, read, wait, seal } = setting();
    read();
    layer.place(['top', 'a'], Uint8Array.of(3, 2, 1));
    seal();
    read();
    wait();
    read();
  });

  it('are checked at each read if they are small, and too many to stay open', (t) => {
    const folder = temporaryFolder();
    const all = tableOf(
      basename(folder),
      Array.from({ length: 200 }, (_, i) => threeBytes(`${i}`)),
    );
    for (const { path } of all) writeFileSync(join(folder, path[1]), 'abc');
    const layer = new DiskFiles({ folder: dirname(folder), readOnly: true });
    t.after(() => layer.close());
    const files = sealable(all, layer);
    files.seal(statesOf({ files: all }, layer).entries());
    const read = (index: number, offset = 0) => {
      const into = Buffer.alloc(3 - offset);
      files.read(index, offset, into);
      return into.toString();
    };
    assert.deepEqual([read(0), read(1), read(2, 1)], ['abc', 'abc', 'bc']);
    writeFileSync(join(folder, '0'), 'xyz');
    utimesSync(join(folder, '0'), 1, 1);
    renameSync(join(folder, '1'), join(folder, 'gone'));
    assert.throws(() => read(0), refusal('CHANGED'));
    assert.throws(() => read(1), refusal('MISSING'));
  });

  it('are no longer read once they are changed, truncated or deleted, while others still are', () => {
    const changes: [string, (layer: PowerCutFiles) => void][] = [
      ['CHANGED', (layer) => layer.place(['top', 'a'], Uint8Array.of(3, 2, 1))],
      ['CHANGED', (layer) => layer.resize(['top', 'a'], 2)],
      ['MISSING', (layer) => layer.remove(['top', 'a'])],
    ];
    for (const [code, change] of changes) {
      const { layer, read, wait, seal } = setting();
      seal();
      read();
      change(layer);
      wait();
      assert.throws(() => read(), refusal(code));
      assert.throws(() => read(), refusal(code), 'it is checked again immediately');
      read(1);
    }
  });

  it('are read again once their new state is accepted', (t) => {
    const folder = temporaryFolder();
    const [fullPath, other] = [join(folder, 'a'), join(folder, 'other')];
    writeFileSync(fullPath, 'abc');
    const layer = new DiskFiles({ folder, readOnly: true });
    t.after(() => layer.close());
    let now = 0;
    const files = sealable(SINGLE, layer, () => now);
    const read = () => {
      const into = new Uint8Array(3);
      files.read(0, 0, into);
      return Buffer.from(into).toString();
    };
    files.seal([[0, layer.stat(['a'])]]);
    renameSync(fullPath, other);
    writeFileSync(fullPath, 'xyz');
    // Set a time that differs even on a file system with a coarse clock.
    utimesSync(fullPath, 1, 1);
    assert.throws(read, refusal('CHANGED'));
    renameSync(other, fullPath);
    now += RECHECK_MS;
    assert.throws(read, refusal('CHANGED'), 'moving a file away and back changes its state');
    const changed = files.changed([0]);
    assert.deepEqual(changed, new Map([[0, layer.stat(['a'])]]));
    files.seal(changed);
    assert.deepEqual(files.changed([0]), new Map());
    assert.equal(read(), 'abc');
    writeFileSync(fullPath, 'other');
    now += RECHECK_MS;
    assert.throws(read, refusal('CHANGED'));
  });

  it('are read in their current state once they are sealed again, even if former files were open', (t) => {
    const folder = temporaryFolder();
    const fullPath = join(folder, 'a');
    writeFileSync(fullPath, 'abc');
    const layer = new DiskFiles({ folder, readOnly: true });
    t.after(() => layer.close());
    const files = sealable(SINGLE, layer);
    const into = new Uint8Array(3);
    files.seal([[0, layer.stat(['a'])]]);
    files.read(0, 0, into);
    renameSync(fullPath, join(folder, 'other'));
    writeFileSync(fullPath, 'xyz');
    files.seal([[0, layer.stat(['a'])]]);
    files.read(0, 0, into);
    assert.equal(Buffer.from(into).toString(), 'xyz');
  });

  it('are read again after they are sealed again, or while this peer writes to them', () => {
    const { layer, files, read, wait, seal } = setting();
    seal();
    layer.place(['top', 'a'], Uint8Array.of(3, 2, 1));
    assert.throws(() => read(), refusal('CHANGED'));
    files.seal([[0, 'writing']]);
    assert.deepEqual(files.changed([0]), new Map());
    read();
    seal();
    wait();
    read();
  });
});
