import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { TestClock } from '../../../runtime/testing/test-clock.ts';
import { testContent } from '../testing/test-content.ts';
import { PeerDatabase } from './database.ts';
import { type EarlierQuery, earlierBlob } from './earlier-blob.ts';

type Secrecy = Omit<Parameters<typeof testContent>[1], 'pieceLength'>;

function scene(t: TestContext) {
  const clock = new TestClock();
  const database = PeerDatabase.open(join(temporaryFolder(), 'peer.db'), clock);
  t.after(() => database.close());
  return {
    /** Its manifest is its name. */
    add(name: string, secrecy: Secrecy = {}, folder = '/downloads'): string {
      clock.tick(1);
      const { sha1, metainfo } = testContent([{ path: [], length: clock.now() }], { pieceLength: 16_384, ...secrecy });
      database.saveContent({ sha1, folder, metainfo }, { name, isShared: false });
      database.saveManifest(sha1, 'hash', Buffer.from(name));
      return sha1;
    },
    find(given: Partial<EarlierQuery>): string | undefined {
      const query = {
        sha1: 'new',
        folder: '/downloads',
        name: 'lesson',
        replaces: undefined,
        isPrivate: false,
        ...given,
      };
      const [torrent, manifest] = (['torrent', 'manifest'] as const).map((part) => earlierBlob(database, query, part));
      assert.equal(torrent === undefined, manifest === undefined);
      return manifest && Buffer.from(manifest).toString();
    },
  };
}

describe('The base for differences', () => {
  it('is the latest other content with the same name in the same folder, or the one that is replaced', (t) => {
    const { add, find } = scene(t);
    const first = add('lesson');
    const second = add('lesson (2)');
    for (const name of ['lessons', 'lesson (x)', 'film (3).mkv']) add(name);
    add('lesson (3)', {}, '/elsewhere');
    assert.equal(find({}), 'lesson (2)');
    assert.equal(find({ sha1: second }), 'lesson');
    assert.equal(find({ replaces: first }), 'lesson');
    assert.equal(find({ name: 'film.mkv' }), 'film (3).mkv');
    assert.equal(find({ name: 'other' }), undefined);
    assert.equal(find({ name: undefined }), undefined);
  });

  for (const secrecy of [{ isPrivate: true }, { sent: { from: 'anna', secret: new Uint8Array(32) } }]) {
    it(`is a ${secrecy.sent ? 'sent' : 'private'} content only if a private one replaces it`, (t) => {
      const { add, find } = scene(t);
      const replaces = add('lesson', secrecy);
      assert.deepEqual([find({}), find({ isPrivate: true }), find({ replaces })], [undefined, undefined, undefined]);
      assert.equal(find({ replaces, isPrivate: true }), 'lesson');
    });
  }
});
