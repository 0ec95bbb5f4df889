import assert from 'node:assert/strict';
import { chmodSync, readFileSync, renameSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { smallDisk } from '../../runtime/testing/storage-faults.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { stateTable } from '../disk/state-table.ts';
import { partPath } from '../store/testing/part-path.ts';
import { testContent } from '../store/testing/test-content.ts';
import {
  AS_FAST_AS_POSSIBLE,
  assertFiles,
  KIB,
  peer,
  reached,
  SLOW_AT_FIRST,
  seeder,
  writeFiles,
} from './testing/test-managers.ts';

describe('The download manager', { concurrency: 4 }, () => {
  it('pauses with the reason if the disk is full, and resumes when there is space', async (t) => {
    const disk = smallDisk(t, '300k');
    if (!disk) return;
    const content = testContent([{ path: ['sub', 'file'], length: 1_000_000 }], { pieceLength: 64 * KIB });
    const source = await seeder(t, content);
    const { manager } = await peer(t);
    const peers = [source.manager.address!];
    const download = await manager.add({ metainfo: content.metainfo, folder: disk.folder, peers });
    await reached(download, 'paused');
    assert.match(download.reason ?? '', /ENOSPC.*free space on the disk, then resume/);
    disk.grow('4m');
    await download.content.resume();
    await reached(download, 'seeding');
    assertFiles(disk.folder, content);
    await manager.close();
  });

  it('pauses with the reason if a shared file is changed or deleted, and hashes all data on resume', async (t) => {
    for (const change of ['changed', 'taken away'] as const) {
      const content = testContent([{ path: [], length: 1_000_000 }], { pieceLength: 64 * KIB });
      const { manager: source, folder } = await peer(t);
      writeFiles(folder, content);
      const shared = await source.add({ metainfo: content.metainfo, folder, hashedStates: stateTable(1, () => null) });
      await reached(shared, 'seeding');
      const path = join(folder, 'content');
      const changed = readFileSync(path);
      changed[300_000] ^= 0xff;
      if (change === 'changed') writeFileSync(path, changed);
      else rmSync(path);
      const leecher = await peer(t);
      const options = { metainfo: content.metainfo, folder: leecher.folder, peers: [source.address!] };
      const download = await leecher.manager.add(options);
      await reached(shared, 'paused');
      assert.match(shared.reason!, change === 'changed' ? /was changed by another program/ : /no longer exists/);
      assert.equal(download.judge.wrongPieces, 0, 'it sent wrong data');
      await shared.content.resume();
      assert.equal(shared.have.count, change === 'changed' ? content.info.pieceCount - 1 : 0);
      shared.content.pause();
      writeFileSync(path, content.bytes);
      await shared.content.recheck();
      assert.deepEqual([shared.state, shared.have.isFull], ['paused', true]);
      await shared.content.resume();
      assert.equal(shared.state, 'seeding');
      leecher.manager.contents.get(download.sha1)!.addPeers([source.address!]);
      download.connections.candidates.retryAll();
      await reached(download, 'seeding');
    }
  });

  it('keeps an edit from the time of sharing at the next start, until the user overwrites it', async (t) => {
    const content = testContent([{ path: [], length: 1_000_000 }], { pieceLength: 64 * KIB });
    const source = await seeder(t, content);
    const first = await peer(t);
    const path = join(first.folder, 'content');
    const options = { metainfo: content.metainfo, folder: first.folder, peers: [source.manager.address!] };
    await reached(await first.manager.add(options), 'seeding');
    // Edit it as soon as it is complete, and keep its length and time.
    const { atime, mtime } = statSync(path);
    const edited = readFileSync(path);
    edited[300_000] ^= 0xff;
    writeFileSync(path, edited);
    utimesSync(path, atime, mtime);
    await first.manager.close();
    const second = await peer(t, { folder: first.folder });
    const repaired = await second.manager.add(options);
    await reached(repaired, 'paused');
    assert.deepEqual(repaired.content.filesInTheWay, [path]);
    assert.ok(readFileSync(path).equals(edited));
    await repaired.content.resume({ overwrite: true });
    await reached(repaired, 'seeding');
    assertFiles(first.folder, content);
    assert.equal(repaired.connections.downMeter.total, 64 * KIB);
  });

  it('keeps sharing a file if only its times changed or if it was restored', async (t) => {
    const content = testContent([{ path: [], length: 1_000_000 }], { pieceLength: 64 * KIB });
    const { manager: source, folder, download: shared } = await seeder(t, content);
    const path = join(folder, 'content');
    const states: (string | undefined)[] = [];
    shared.on((event) => {
      if (event.type === 'state') states.push(event.state);
    });
    const changes: [string, () => void][] = [
      ['touched', () => utimesSync(path, new Date(), new Date())],
      ['made read-only', () => chmodSync(path, 0o444)],
      [
        'replaced by a copy',
        () => {
          writeFileSync(join(folder, 'copy'), content.bytes);
          renameSync(join(folder, 'copy'), path);
        },
      ],
      [
        'written again, slowly',
        () => {
          writeFileSync(path, content.bytes.subarray(0, 500_000));
          setTimeout(() => writeFileSync(path, content.bytes), 500);
        },
      ],
    ];
    for (const [change, act] of changes) {
      act();
      const leecher = await peer(t);
      const options = { metainfo: content.metainfo, folder: leecher.folder, peers: [source.address!] };
      const download = await leecher.manager.add(options);
      await reached(download, 'seeding');
      assertFiles(leecher.folder, content);
      assert.equal(download.connections.downMeter.total, content.info.size, `${change}: wrong bytes were sent`);
    }
    assert.deepEqual([shared.state, states], ['seeding', []]);
  });

  it('downloads a file again on resume if it was deleted during the download', async (t) => {
    const content = testContent([{ path: [], length: 3_000_000 }], { pieceLength: 64 * KIB });
    const source = await seeder(t, content, SLOW_AT_FIRST);
    const { manager, folder } = await peer(t);
    const download = await manager.add({ metainfo: content.metainfo, folder, peers: [source.manager.address!] });
    await waitFor('a part is there', () => download.have.count >= 2);
    rmSync(partPath(join(folder, 'content'), content.sha1));
    source.manager.setRates(AS_FAST_AS_POSSIBLE);
    await reached(download, 'paused');
    assert.match(
      download.reason!,
      /content\.\w+\.swarmkeeper-part was deleted or truncated while it was being written/,
    );
    await download.content.resume();
    await reached(download, 'seeding');
    assertFiles(folder, content);
  });
});
