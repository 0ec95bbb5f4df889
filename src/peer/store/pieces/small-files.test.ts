import assert from 'node:assert/strict';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { PEER_FILE } from '../../base/peer-file.ts';
import { DiskFiles } from '../../disk/disk-files.ts';
import { stateIn, stateTable } from '../../disk/state-table.ts';
import { PeerDatabase } from '../database/database.ts';
import { statesOf, testContent } from '../testing/test-content.ts';
import { writePiece } from '../testing/write-pieces.ts';
import { PieceStore } from './piece-store.ts';

const FILES = 256;
const { sha1, metainfo, info, piece } = testContent(
  Array.from({ length: FILES }, (_, file) => ({ path: [`${file}.small`], length: 1024 })),
  { pieceLength: 64 * 1024 },
);

function partsIn(t: TestContext, folder: string, isShared: boolean) {
  const database = PeerDatabase.open(join(temporaryFolder(), PEER_FILE));
  const files = new DiskFiles({ folder, calls: { syncFileSystem: () => true } });
  t.after(() => [files.close(), database.close()]);
  database.saveContent({ sha1, folder, metainfo }, { name: info.name, isShared });
  return { database, files, info };
}

function download(parts: ReturnType<typeof partsIn>): void {
  const store = PieceStore.open({ ...parts, purpose: 'get' });
  store.claim();
  for (let index = 0; index < info.pieceCount; index++) writePiece(store, index, piece(index));
  store.flush();
  store.markChanged();
  store.finish();
}

/** Returns how often `act` opens each file, and how often it inspects each. */
function callsForEachFile(t: TestContext, act: () => void): { opens: number; stats: number } {
  const mocks = (['openSync', 'lstatSync', 'statSync'] as const).map((name) => t.mock.method(fs, name).mock);
  syncBuiltinESMExports();
  act();
  const [opens, ...stats] = mocks.map(({ calls }) => calls.filter((call) => /\.small/.test(call.arguments[0])).length);
  t.mock.restoreAll();
  syncBuiltinESMExports();
  return { opens: opens / FILES, stats: (stats[0] + stats[1]) / FILES };
}

describe('A small file', () => {
  it('is opened once for its download, and inspected before its renaming, after it, and at the end', (t) => {
    const parts = partsIn(t, temporaryFolder(), false);
    const { opens, stats } = callsForEachFile(t, () => download(parts));
    // Windows has no way to rename without replacing, so it inspects the new name first.
    assert.deepEqual([opens, stats], [1, process.platform === 'win32' ? 4 : 3]);
  });

  it('takes one stat when it is shared, and the readers get the state that it has now', (t) => {
    const folder = temporaryFolder();
    download(partsIn(t, folder, false));
    const parts = partsIn(t, folder, true);
    const states = statesOf(info, parts.files);
    const hashed = stateTable(FILES, (index) => states[index]);
    fs.appendFileSync(join(folder, ...info.files.at(0).path), 'more');
    const now = parts.files.stat(info.files.pathOf(0));
    const calls = callsForEachFile(t, () => {
      const store = PieceStore.open({ ...parts, purpose: 'share' });
      store.adopt(hashed);
      assert.deepEqual([...store.unverified], [0]);
      const list = store.takeStates();
      assert.deepEqual([stateIn(list, 0), stateIn(list, 1)], [now, states[1]]);
      assert.deepEqual([...store.takeChanges().states.indexes], []);
    });
    assert.deepEqual(calls, { opens: 0, stats: 1 });
  });
});
