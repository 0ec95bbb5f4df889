import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { formatInfoHash } from '../../../bittorrent/info-hash.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { readMetainfo } from '../base/local-metainfo.ts';
import { makeTorrent } from '../create-torrent/make-torrent.ts';
import { Storage } from '../storage.ts';
import { inProcessScope } from '../testing/in-process-machine.ts';

const PIECE = 16_384;

/**
 * Shares the files a, b and c of one piece each, and saves `a` anew. `meanwhile` is saved between the hashing and the
 * opening.
 */
async function secondVersion(t: TestContext, meanwhile: string) {
  const scope = inProcessScope();
  const storage = new Storage(temporaryFolder(), scope);
  const top = join(temporaryFolder(), 'top');
  t.after(() => storage.close());
  storage.listen({ has: () => true });
  const save = (name: string) => writeFileSync(join(top, name), randomBytes(PIECE));
  const share = async (replaces?: string, beforeOpening = () => {}) => {
    const { metainfo, folder, states } = await makeTorrent(top, { pieceLength: PIECE, scope });
    const content = { sha1: formatInfoHash(readMetainfo(metainfo).info.infoHash), folder, metainfo };
    beforeOpening();
    return {
      content,
      ...(await storage.of(content.sha1).open({ ...content, purpose: 'share', hashed: { states }, replaces }, 3)),
    };
  };
  mkdirSync(top);
  for (const name of ['a', 'b', 'c']) save(name);
  const first = await share();
  save('a');
  return { storage, first, share, save, ...(await share(first.content.sha1, () => save(meanwhile))) };
}

describe('The next version of a shared folder', () => {
  it('inspects the files that were hashed for it', async (t) => {
    const { have, unverified } = await secondVersion(t, 'a');
    assert.deepEqual([[...have], [...unverified]], [[1, 2], [0]]);
  });

  it('needs no hashing after a restart, even if a version before it has failed', async (t) => {
    const { storage, first, share, save, content: failed } = await secondVersion(t, 'a');
    await storage.remove(failed.sha1, false);
    save('a');
    const { content } = await share(first.content.sha1);
    await storage.closeContent(content.sha1);
    assert.ok((await storage.of(content.sha1).open(content, 3)).have.isFull);
  });

  it('does not inspect the others, and still sends no edit of them, not even after a restart', async (t) => {
    const { storage, content, have } = await secondVersion(t, 'b');
    assert.ok(have.isFull);
    const into = new Uint8Array(new SharedArrayBuffer(PIECE));
    await storage.of(content.sha1).read(2 * PIECE, into);
    assert.equal(storage.of(content.sha1).readCached(PIECE, into), false);
    await assert.rejects(storage.of(content.sha1).read(PIECE, into), { code: 'CHANGED' });
    await storage.closeContent(content.sha1);
    assert.deepEqual([...(await storage.of(content.sha1).open(content, 3)).unverified], [1]);
  });
});
