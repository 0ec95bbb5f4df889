import assert from 'node:assert/strict';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { type TestContext, test } from 'node:test';
import { PATH_KEY_BYTES, unsignedPublication } from '../../../bittorrent/publication.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { ADMISSION_DENY, BatchWriter, OP_ADMISSION_ADD, OP_ANNOUNCE } from '../../base/log/operations.ts';
import { MAX_PREFIX_MATCHES } from './contents-by-name.ts';
import { ContentsReader } from './contents-reader.ts';
import { TrackerDatabase } from './database.ts';
import { TABLES_FILE } from './schema.ts';
import { selectContents } from './select-contents.ts';
import { fromHex } from './testing/test-tables.ts';

const hashOf = (number: number) => fromHex(String(number).padStart(40, '0'));

/** Tables with a content for each name. The sha1 of each is its index. */
function stage(t: TestContext, names: readonly string[]) {
  const path = join(temporaryFolder(), TABLES_FILE);
  const db = TrackerDatabase.open(path);
  t.after(() => db.close());
  const reader = ContentsReader.open(path, Number);
  t.after(() => reader.close());
  let index = 0n;
  const apply = (write: (writer: BatchWriter) => void) => {
    const writer = new BatchWriter(1 << 20);
    write(writer);
    db.applyBatches([{ index: ++index, batch: writer.take(1_000) }]);
  };
  apply((writer) => {
    for (const [i, name] of names.entries()) {
      writer.content(hashOf(i), 0, 1, Buffer.from(name));
      writer.peer(OP_ANNOUNCE, 0, hashOf(i), 0, Uint8Array.of(10, 0, 0, 1, 1, 1), 0, 0);
    }
  });
  const find = (name: string, limit = 2) => {
    const found: number[] = [];
    for (let after: string | null = ''; after !== null;) {
      const page = reader.contents({ name, after, limit });
      found.push(...page.contents.map(({ sha1 }) => Number(sha1)));
      after = page.next;
    }
    return found;
  };
  return { path, apply, find };
}

test('finds the contents with a name, or else those that start with it, page by page', (t) => {
  const { find } = stage(t, ['film.mkv', 'film', 'a film', 'film', 'Film', 'film', 'film 🎬', 'fil%']);
  assert.deepEqual(find('film'), [1, 3, 5]);
  assert.deepEqual(find('fil'), [0, 1, 3, 5, 6, 7]);
  assert.deepEqual(find('film '), [6]);
  assert.deepEqual(find('fi%'), []);
});

test('finds a name however its accents are written', (t) => {
  const spellings = ['\u00e9t\u00e9', 'e\u0301te\u0301', 'e\u0301t\u00e9', '\u00e9te\u0301'];
  const { find } = stage(t, [...spellings, 'ete', '한글'.normalize('NFD')]);
  for (const name of [...spellings, '\u00e9', 'e\u0301t']) assert.deepEqual(find(name), [0, 1, 2, 3], name);
  assert.deepEqual(find('e'), [4]);
  assert.deepEqual(find('한'), [5]);
});

test('leaves out older versions and denied contents, like the list', (t) => {
  const { apply, find } = stage(t, ['docs', 'docs', 'docs.zip']);
  apply((writer) => {
    for (const i of [0, 1])
      writer.shared(hashOf(i), 0, true, unsignedPublication(new Uint8Array(PATH_KEY_BYTES), 1 + i));
  });
  assert.deepEqual(find('docs'), [1]);
  apply((writer) => {
    writer.admissionMode(ADMISSION_DENY);
    for (const i of [0, 1]) writer.admission(OP_ADMISSION_ADD, ADMISSION_DENY, hashOf(i));
  });
  assert.deepEqual(find('docs'), [2]);
});

test('lists any number of contents with one name, but refuses the start of too many names', (t) => {
  const { find } = stage(t, Array(MAX_PREFIX_MATCHES + 1).fill('build'));
  assert.equal(find('build', 1_000).length, MAX_PREFIX_MATCHES + 1);
  assert.throws(() => find('bui'), { code: 'TOO_MANY_MATCHES', message: /give more of the name/ });
});

test('the tables of an earlier release get the index, and a page of one name needs neither a scan nor sorting', (t) => {
  const path = join(temporaryFolder(), TABLES_FILE);
  TrackerDatabase.open(path).close();
  const db = new DatabaseSync(path);
  t.after(() => db.close());
  db.exec('DROP INDEX SWARM_NAME');
  TrackerDatabase.open(path).close();
  db.exec('SELECT * FROM SWARM');
  const steps = db.prepare(`EXPLAIN QUERY PLAN ${selectContents(`> '' AND SWARM.name = 'a'`)}`).all();
  const plan = steps.map(({ detail }) => detail).join('\n');
  assert.match(plan, /SWARM USING INDEX SWARM_NAME \(name=\? AND sha1>\?\)/);
  assert.doesNotMatch(plan, /TEMP B-TREE/);
});
