import assert from 'node:assert/strict';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync, StatementSync } from 'node:sqlite';
import { type TestContext, test } from 'node:test';
import { formatInfoHash } from '../../../bittorrent/info-hash.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { DiskFiles } from '../../disk/disk-files.ts';
import { readMetainfo } from '../base/local-metainfo.ts';
import { makeTorrent } from '../create-torrent/make-torrent.ts';
import { PeerDatabase } from '../database/database.ts';
import type { ContentToOpen } from '../messages/storage-messages.ts';
import { PieceStore } from '../pieces/piece-store.ts';
import { inProcessScope } from '../testing/in-process-machine.ts';
import { DORMANT_TOGETHER, OpenContents } from './open-contents.ts';

/** A higher number needs a reason. */
const MOST_STATEMENTS = 25;

function setUp(t: TestContext) {
  const scope = inProcessScope();
  const folder = temporaryFolder();
  const database = PeerDatabase.open(join(temporaryFolder(), 'peer.db'));
  const contents = new OpenContents(scope, database, undefined);
  t.after(() => scope.close().then(() => database.close()));
  const hash = async (name: string): Promise<ContentToOpen> => {
    writeFileSync(join(folder, name), name);
    const { metainfo, manifest, states } = await makeTorrent(join(folder, name), { scope });
    const sha1 = formatInfoHash(readMetainfo(metainfo).info.infoHash);
    return { sha1, folder, metainfo, manifest, purpose: 'share', hashed: { states } };
  };
  const open = (wanted: ContentToOpen) =>
    database.rememberingRows(() => contents.open(wanted, readMetainfo(wanted.metainfo).info));
  return { folder, database, contents, hash, open };
}

test('a small share takes one durable transaction, and few statements', async (t) => {
  const { database, hash, open } = setUp(t);
  const wanted = await hash('note');
  const exec = t.mock.method(DatabaseSync.prototype, 'exec');
  const reads = t.mock.method(StatementSync.prototype, 'all');
  const writes = t.mock.method(StatementSync.prototype, 'run');
  open(wanted);
  const executed = exec.mock.calls.map((call) => call.arguments[0]);
  assert.deepEqual(executed, ['BEGIN IMMEDIATE', 'COMMIT']);
  const statements = reads.mock.callCount() + writes.mock.callCount();
  assert.ok(statements <= MOST_STATEMENTS, `${statements} statements`);
  assert.deepEqual(database.chunks(wanted.sha1), [0]);
});

test('a small share whose file cannot be synced says so, and leaves nothing behind', async (t) => {
  const { database, contents, hash, open } = setUp(t);
  const wanted = await hash('note');
  t.mock.method(DiskFiles.prototype, 'sync', () => {
    throw new Error('the disk has failed');
  });
  assert.throws(() => open(wanted), { code: 'CHUNKS_LOST' });
  assert.equal(database.hasContent(wanted.sha1), false);
  assert.equal(contents.find(wanted.sha1), undefined);
});

test('a dormant share notices edits, keeps its file, and needs no work at a stop', async (t) => {
  const { folder, database, contents, hash, open } = setUp(t);
  const sha1s: string[] = [];
  for (let number = 0; number <= DORMANT_TOGETHER; number++) {
    const wanted = await hash(`${number}`);
    open(wanted);
    sha1s.push(wanted.sha1);
  }
  const [unchanged, edited, deleted, removed, unused] = sha1s;
  writeFileSync(join(folder, '1'), 'x');
  rmSync(join(folder, '2'));
  const wakes = t.mock.method(PieceStore, 'open');
  const changedPieces = async (sha1: string) => (await contents.find(sha1)!.finish(true)).changed;
  assert.deepEqual(await changedPieces(unchanged), []);
  assert.deepEqual(await changedPieces(edited), [0]);
  assert.deepEqual(await changedPieces(deleted), [0]);
  await contents.remove(removed, true);
  assert.equal(readFileSync(join(folder, '3'), 'utf8'), '3');
  assert.equal(contents.find(removed), undefined);
  contents.forgetFiles(unused);
  assert.deepEqual(contents.closeAll(), []);
  assert.equal(wakes.mock.callCount(), 4);
  assert.deepEqual(database.tail(edited), [0]);
  assert.deepEqual(database.tail(unused), []);
  assert.equal(database.knownFiles(unused).isClean, true);
});

test('a dormant download notices edits, and deletes only its unchanged file', async (t) => {
  const { folder, contents, hash, open } = setUp(t);
  const sha1s: string[] = [];
  for (let number = 0; number <= DORMANT_TOGETHER; number++) {
    const { sha1, metainfo } = await hash(`${number}`);
    rmSync(join(folder, `${number}`));
    open({ sha1, folder, metainfo, purpose: 'get' });
    const download = contents.find(sha1)!;
    await download.claim({});
    await download.write([{ piece: 0, bytes: Buffer.from(`${number}`), isRight: undefined, isCold: false }]);
    await download.finish(true);
    contents.close(sha1);
    assert.ok(open({ sha1, folder, metainfo, purpose: 'resume' }).isSettled);
    sha1s.push(sha1);
  }
  const [unchanged, edited, replaced, deleted] = sha1s;
  writeFileSync(join(folder, '1'), 'x');
  for (const name of ['2', '3']) rmSync(join(folder, name));
  writeFileSync(join(folder, '2'), 'y');
  const wakes = t.mock.method(PieceStore, 'open');
  assert.deepEqual((await contents.find(deleted)!.finish(true)).changed, [0]);
  for (const sha1 of [unchanged, edited, replaced]) await contents.remove(sha1, true);
  assert.equal(wakes.mock.callCount(), 4);
  assert.deepEqual(
    ['0', '1', '2'].map((name) => existsSync(join(folder, name))),
    [false, true, true],
  );
});
