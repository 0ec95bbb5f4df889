import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { Bitfield } from '../base/bitfield.ts';
import { partPath } from '../store/testing/part-path.ts';
import { testContent } from '../store/testing/test-content.ts';
import { assertFiles, KIB, peer, reached, seeder } from './testing/test-managers.ts';

describe('A download of only some files', { concurrency: true }, () => {
  const content = testContent(
    [
      { path: ['a'], length: 300_000 },
      { path: ['b', 'big'], length: 900_000 },
      { path: ['b', 'empty'], length: 0 },
      { path: ['c'], length: 200_000 },
    ],
    { pieceLength: 64 * KIB },
  );
  const big = (index: number) => content.info.files.at(index).path.includes('big');
  const isThere = (folder: string, ...path: string[]) => existsSync(join(folder, 'content', ...path));

  it('downloads only those, remembers the choice, and gets the others later', async (t) => {
    const source = await seeder(t, content);
    const { manager, folder } = await peer(t);
    const start = { metainfo: content.metainfo, folder, peers: [source.manager.address!] };
    const wants = ({ path }: { path: readonly string[] }) => path[1] === 'a';
    const download = await manager.add({ ...start, choices: { wants } });
    await reached(download, 'seeding');
    assert.ok(readFileSync(join(folder, 'content/a')).equals(content.file(0)));
    // Both files share a piece, so a part of the next one is there too. It must not take the space of the whole file.
    assert.ok(statSync(partPath(join(folder, 'content/b/big'), content.sha1)).blocks * 512 < 200_000);
    assert.deepEqual(
      [isThere(folder, 'b', 'big'), isThere(folder, 'b', 'empty'), isThere(folder, 'c')],
      [false, false, false],
    );
    assert.equal(download.picker.bytesLeft, 0);
    await manager.close();

    const again = await peer(t, { folder });
    const resumed = await again.manager.add(start);
    await reached(resumed, 'seeding');
    assert.deepEqual([...resumed.unwanted], [1, 2, 3]);
    assert.equal(resumed.have.count, Math.ceil(300_000 / (64 * KIB)));

    await resumed.content.choose(new Bitfield(4));
    assert.equal(resumed.state, 'downloading');
    await reached(resumed, 'seeding');
    assertFiles(folder, content);
  });

  it('can change the choice during the download', async (t) => {
    const source = await seeder(t, content);
    const { manager, folder } = await peer(t);
    const download = await manager.add({ metainfo: content.metainfo, folder });
    await reached(download, 'downloading');
    const unwanted = new Bitfield(4);
    for (const index of [0, 1, 2, 3]) if (big(index)) unwanted.add(index);
    await download.content.choose(unwanted);
    manager.contents.get(download.sha1)!.addPeers([source.manager.address!]);
    await reached(download, 'seeding');
    assert.ok(!download.have.isFull);
    for (const [index, name] of [
      [0, 'a'],
      [3, 'c'],
    ] as const) {
      assert.ok(readFileSync(join(folder, 'content', name)).equals(content.file(index)));
    }
  });

  it("ignores the user's own files in place of unwanted ones", async (t) => {
    const source = await seeder(t, content);
    const { manager, folder } = await peer(t);
    mkdirSync(join(folder, 'content'));
    writeFileSync(join(folder, 'content/c'), 'mine');
    const wants = ({ path }: { path: readonly string[] }) => path[1] === 'a';
    const start = { metainfo: content.metainfo, folder, peers: [source.manager.address!] };
    const download = await manager.add({ ...start, choices: { wants } });
    await reached(download, 'seeding');
    await download.content.choose(new Bitfield(4));
    assert.deepEqual([download.state, download.reasonCode], ['paused', 'FILE_EXISTS']);
    assert.equal(readFileSync(join(folder, 'content/c'), 'utf8'), 'mine');
  });
});
