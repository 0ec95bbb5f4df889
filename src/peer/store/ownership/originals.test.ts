import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { PeerDatabase } from '../database/database.ts';
import { originalsOf } from './originals.ts';

const SHA1 = 'a'.repeat(40);

function shared(t: TestContext) {
  const data = mkdtempSync(join(tmpdir(), 'swarmkeeper-originals-'));
  const database = PeerDatabase.open(join(data, 'peer.db'));
  t.after(() => database.close());
  t.after(() => rmSync(data, { recursive: true }));
  const save = (folder: string, isShared: boolean) =>
    database.saveContent({ sha1: SHA1, folder, metainfo: new Uint8Array(1) }, { name: 'thesis', isShared });
  save('/home', true);
  const born = (laterMs: number) => `born ${Math.round(database.added(SHA1)! + laterMs)}000001`;
  const isOriginal = (identity: string) => originalsOf(database, SHA1)(['thesis'], identity);
  return { database, save, born, isOriginal };
}

test('in a share of release 0.5.0, only a file that is older than the content is an upload', (t) => {
  const { born, isOriginal } = shared(t);
  assert.deepEqual([born(-5), born(5), 'inode 7'].map(isOriginal), [false, true, true]);
});

test('an upload is no original, even if it was restored', (t) => {
  const { database, born, isOriginal } = shared(t);
  database.saveSharedAs(SHA1, 'copies');
  assert.deepEqual([born(5), 'inode 7'].map(isOriginal), [false, false]);
});

test('a share that is downloaded again is an original only in its own place', (t) => {
  const { database, save, born, isOriginal } = shared(t);
  database.saveSharedAs(SHA1, 'originals');
  save('/home', false);
  assert.equal(isOriginal(born(5)), true);
  save('/downloads', false);
  assert.equal(isOriginal(born(5)), false);
});
