import assert from 'node:assert/strict';
import { appendFileSync, existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { testContent } from '../store/testing/test-content.ts';
import type { Download } from '../swarm/download.ts';
import { assertFiles, KIB, peer, reached, seeder } from './testing/test-managers.ts';

const PIECE = 16 * KIB;
/** `a` and `b` share piece 1. */
const content = testContent(
  [
    { path: ['a'], length: 1.5 * PIECE },
    { path: ['b'], length: 2.5 * PIECE },
    { path: ['empty'], length: 0 },
  ],
  { pieceLength: PIECE },
);

/** Downloads the content with a peer that resumes by itself. The seeder stays within reach. */
async function finished(t: TestContext) {
  const source = await seeder(t, content);
  let { manager, folder } = await peer(t, { remembers: true });
  const options = { metainfo: content.metainfo, folder, peers: [source.manager.address!] };
  const download = await manager.add({ ...options, choices: {} });
  await reached(download, 'seeding');
  return {
    folder,
    download,
    address: manager.address!,
    path: (...names: string[]) => join(folder, 'content', ...names),
    async restart(): Promise<Download> {
      await manager.close();
      ({ manager } = await peer(t, { folder, remembers: true }));
      const again = await manager.add(options);
      await again.settled();
      return again;
    },
  };
}

const summary = ({ state, reason, have, userModified }: Download) => ({ state, reason, have: [...have], userModified });

describe('A finished download', { concurrency: 4 }, () => {
  const changes: [what: string, change: (path: string) => void, have: number[]][] = [
    ['deleted', (path) => rmSync(path), [2, 3]],
    ['made longer', (path) => appendFileSync(path, 'mine'), [2, 3]],
    ['edited in place', (path) => writeFileSync(path, 'mine', { flag: 'r+' }), [1, 2, 3]],
  ];
  for (const [what, change, have] of changes) {
    it(`shares the rest, and finds only once that a file was ${what}`, async (t) => {
      const { path, restart } = await finished(t);
      change(path('a'));
      for (const isNew of [true, false]) {
        const userModified = [{ index: 0, isMissing: what === 'deleted', isNew }];
        assert.deepEqual(summary(await restart()), { state: 'seeding', reason: undefined, have, userModified });
      }
    });
  }

  it('notices an edit when a peer asks for it, and sends only the rest', async (t) => {
    const { path, download, address } = await finished(t);
    writeFileSync(path('a'), 'mine', { flag: 'r+' });
    const { manager, folder } = await peer(t);
    const other = await manager.add({ metainfo: content.metainfo, folder, peers: [address] });
    await waitFor(
      'the rest',
      () => other.have.count === 3 && download.state === 'seeding' && download.userModified.length > 0,
    );
    assert.deepEqual([[...other.have], other.judge.wrongPieces], [[1, 2, 3], 0]);
  });

  it('pauses without a reason if it was moved, and is shared again once it is back', async (t) => {
    const { folder, path, restart } = await finished(t);
    renameSync(path(), join(folder, 'moved'));
    for (const _ of ['first start', 'second start']) {
      const { state, reason } = await restart();
      assert.deepEqual([state, reason, existsSync(path())], ['paused', undefined, false]);
    }
    renameSync(join(folder, 'moved'), path());
    assert.deepEqual(summary(await restart()), {
      state: 'seeding',
      reason: undefined,
      have: [0, 1, 2, 3],
      userModified: [],
    });
  });

  it('is downloaded again if the user asks, and replaces an edit only with permission', async (t) => {
    const { folder, path, download } = await finished(t);
    rmSync(path(), { recursive: true });
    await download.content.restore();
    await reached(download, 'seeding');
    assertFiles(folder, content);
    writeFileSync(path('a'), 'mine', { flag: 'r+' });
    await download.content.restore();
    assert.deepEqual([download.reasonCode, readFileSync(path('a')).includes('mine')], ['FILE_EXISTS', true]);
    await download.content.resume(true);
    await reached(download, 'seeding');
    assertFiles(folder, content);
    assert.deepEqual(download.userModified, []);
  });
});
