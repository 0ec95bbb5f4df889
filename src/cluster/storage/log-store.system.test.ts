import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { freezableDisk, smallDisk } from '../../runtime/testing/storage-faults.ts';
import { LogFailedError } from '../replicated-log.ts';
import type { LogEntry } from './log-entry.ts';
import { LogStore } from './log-store.ts';
import { readAll } from './read-all.ts';

const CLUSTER = 'test';
const entry = (index: number, batch: Uint8Array): LogEntry => ({ index, term: 1, kind: 0, batch });

describe('LogStore on a disk of its own', () => {
  it('reports a folder that cannot be written', (t) => {
    const disk = smallDisk(t, '4m');
    if (!disk) return;
    LogStore.open(disk.folder, CLUSTER).close();
    disk.readOnly();
    assert.throws(() => LogStore.open(disk.folder, CLUSTER), { code: 'UNWRITABLE', message: /make the folder/ });
    assert.throws(() => LogStore.open(join(disk.folder, 'fresh'), CLUSTER), { code: 'UNWRITABLE' });
  });

  it('writes less than 9 KB at the device for a sync of ten operations', (t) => {
    const disk = freezableDisk(t);
    if (!disk) return;
    const store = LogStore.open(disk.folder, CLUSTER);
    const append = () => store.write({ entries: [entry(store.lastIndex + 1, new Uint8Array(376))] });
    // From the first checkpoint on, the WAL is overwritten and no longer grows.
    while (!store.wantsCheckpoint) append();
    store.checkpoint();
    const before = { bytes: disk.writtenBytes(), index: store.lastIndex };
    while (!store.wantsCheckpoint) append();
    store.checkpoint();
    const bytes = (disk.writtenBytes() - before.bytes) / (store.lastIndex - before.index);
    store.close();
    assert.ok(bytes < 9_000, `${bytes} bytes`);
  });

  it('fails on a full disk, refuses all further changes, and keeps what it had accepted', (t) => {
    const disk = smallDisk(t, '4m');
    if (!disk) return;
    const store = LogStore.open(disk.folder, CLUSTER);
    let kept = 0;
    assert.throws(
      () => {
        for (;;) {
          store.write({ entries: [entry(kept + 1, new Uint8Array(40_000).fill(kept))] });
          kept++;
          if (store.wantsCheckpoint) store.checkpoint();
        }
      },
      { name: 'LogFailedError', message: /free space on the disk/ },
    );
    assert.ok(kept > 10);
    assert.throws(() => store.write({ entries: [entry(kept + 1, new Uint8Array(5))] }), LogFailedError);
    assert.throws(() => readAll(store), LogFailedError);
    assert.throws(() => store.write({ hardState: { term: 9, vote: undefined } }), LogFailedError);
    store.close();
    disk.grow('64m');
    const again = LogStore.open(disk.folder, CLUSTER);
    assert.equal(again.lastIndex, kept);
    assert.equal(again.hardState.term, 0);
    readAll(again).forEach((e, i) => {
      assert.deepEqual(e.batch, new Uint8Array(40_000).fill(i));
    });
    again.close();
  });
});
