import assert from 'node:assert/strict';
import { readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { BLOCK_BYTES } from '../../bittorrent/peer-wire.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { chunksOf } from '../base/manifest/testing/test-data.ts';
import { AS_FAST_AS_POSSIBLE, peer, reached, SLOW_AT_FIRST } from '../content/testing/test-managers.ts';
import {
  assertCopy,
  assertCounts,
  assertNoBlame,
  type Files,
  fetched,
  first,
  MIB,
  NO_MANIFEST,
  noise,
  photos,
  publish,
  video,
} from '../store/reuse/testing/test-versions.ts';
import { streamContent } from './content-stream.ts';

const inserted = Buffer.concat([Buffer.from('x'), video]);

describe('A first download', () => {
  it('fetches no zeros, and equal files once', async (t) => {
    const data = noise(100_000, 2).fill(1, 0, 1).fill(1, 99_999);
    const small = noise(3_000, 3);
    const image = Buffer.concat([Buffer.alloc(MIB + 7), data, Buffer.alloc(2 * MIB)]);
    const copies = Object.fromEntries(Array.from({ length: 100 }, (_, i) => [`small/${i}`, small]));
    const version = await publish(t, undefined, { a: video, b: video, c: video, image, ...copies });
    for (const sequential of [false, true]) {
      const download = await version.get(await peer(t), { choices: { sequential } });
      const once = video.length + data.length + small.length;
      // Local bytes between two missing ones of a block travel too.
      assert.ok(
        fetched(download) >= once && fetched(download) < once + 2 * BLOCK_BYTES,
        `${fetched(download)} of ${once}`,
      );
      assertCounts(download, fetched(download));
    }
  });

  it('gets a chosen file whose copy is not wanted, and the copy later without fetching it', async (t) => {
    const version = await publish(t, undefined, { a: video, b: video });
    const receiver = await peer(t);
    const download = await version.begin(receiver, { choices: { wants: ({ path }) => path[1] === 'b' } });
    await reached(download, 'seeding');
    assertCopy(receiver, download, { b: video });
    download.unwanted.remove(0);
    await download.content.choose(download.unwanted);
    await waitFor('the other file', () => download.have.isFull && download.state === 'seeding');
    assertCopy(receiver, download, version.files);
    assertCounts(download, video.length);
  });

  it('can be read while it arrives', async (t) => {
    const bytes = Buffer.concat([video, Buffer.alloc(MIB), video]);
    const version = await publish(t, undefined, { film: bytes });
    const download = await version.begin(await peer(t), { choices: { sequential: true } });
    const parts: Buffer[] = [];
    for await (const part of streamContent(download, 0, bytes.length, t.signal)) parts.push(Buffer.from(part));
    assert.ok(Buffer.concat(parts).equals(bytes));
  });

  it('copies from the pieces of an earlier run, and survives a pause', async (t) => {
    const version = await publish(t, await peer(t, SLOW_AT_FIRST), { a: video, b: video });
    const before = await peer(t);
    const begun = await version.begin(before);
    await waitFor('some pieces', () => begun.have.count > 0);
    begun.content.pause();
    await begun.content.resume();
    await before.manager.close();
    version.publisher.manager.setRates(AS_FAST_AS_POSSIBLE);
    const download = await version.get(await peer(t, { folder: before.folder }));
    assert.ok(fetched(download) < video.length, `${fetched(download)} bytes were fetched`);
  });
});

describe('A later version', () => {
  it('costs only the bytes that no earlier version has', async (t) => {
    const receiver = await peer(t);
    const { publisher, get } = await publish(t, undefined, first);
    assertCounts(await get(receiver), Buffer.concat(Object.values(first)).length);
    const next = async (files: Files) => await (await publish(t, publisher, files)).get(receiver);
    assertCounts(await next({ ...photos('pictures'), video, copy: video }), 0);
    assertCounts(
      await next({ ...first, 'photos/7': noise(4_000, 4), video: inserted }),
      4_000 + chunksOf(inserted)[0].length,
    );
    // A change inside a chunk costs no more than its piece.
    const download = await next({ ...first, video: Buffer.from(inserted).fill(0, 500_000, 500_001) });
    assert.ok(fetched(download) <= 5_007 + download.info.pieceLength, `${fetched(download)} bytes were fetched`);
    assertCopy(receiver, { savedAs: 'trip' }, first);
  });

  it('takes from older versions what the newest lacks', async (t) => {
    const receiver = await peer(t);
    const { publisher, get } = await publish(t, undefined, { video });
    await get(receiver);
    await (await publish(t, publisher, photos('photos'))).get(receiver);
    assertCounts(await (await publish(t, publisher, first)).get(receiver), 0);
  });

  it('chunks an earlier version that came without a manifest', async (t) => {
    const long = Buffer.concat([noise(4 * MIB - 50_000, 5), Buffer.alloc(200_000), noise(5 * MIB, 6)]);
    const receiver = await peer(t);
    const { publisher, get } = await publish(t, undefined, { ...first, long }, NO_MANIFEST);
    await get(receiver);
    assertCounts(
      await (await publish(t, publisher, { ...photos('pictures'), film: video, moved: long })).get(receiver),
      0,
    );
  });

  it('without a manifest takes the pieces whose files have not changed', async (t) => {
    const receiver = await peer(t);
    const { publisher, get } = await publish(t, undefined, first);
    await get(receiver);
    const files = { a: noise(100, 7), ...first, video: Buffer.from(video).fill(0, 500_000, 500_001) };
    const download = await (await publish(t, publisher, files, NO_MANIFEST)).get(receiver);
    assertCounts(download, 2 * download.info.pieceLength);
  });

  it('is right, and blames nobody, although the earlier files were edited, cut or deleted', async (t) => {
    const receiver = await peer(t);
    const { publisher, get } = await publish(t, undefined, first);
    await get(receiver);
    const earlier = (path: string) => join(receiver.folder, 'trip', path);
    const edited = Buffer.from(video).fill(7, 1_000, 1_010);
    writeFileSync(earlier('video'), edited);
    writeFileSync(earlier('photos/1'), noise(5_001, 8));
    truncateSync(earlier('photos/20'), 10);
    rmSync(earlier('photos/30'));
    const download = await (await publish(t, publisher, { ...first, 'photos/0': noise(3_000, 9) })).get(receiver);
    assertNoBlame(download);
    assert.ok(fetched(download) < 5 * download.info.pieceLength, `${fetched(download)} bytes were fetched`);
    assert.ok(readFileSync(earlier('video')).equals(edited));
  });

  it('is fetched whole if the earlier folder is gone', async (t) => {
    const receiver = await peer(t);
    const { publisher, get } = await publish(t, undefined, first);
    await get(receiver);
    rmSync(join(receiver.folder, 'trip'), { recursive: true });
    const download = await (await publish(t, publisher, { video, z: noise(10, 10) })).get(receiver);
    assert.equal(download.filler.meter.total, 0);
    assertNoBlame(download);
  });
});
