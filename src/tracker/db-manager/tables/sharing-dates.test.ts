import assert from 'node:assert/strict';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { PATH_KEY_BYTES, unsignedPublication } from '../../../bittorrent/publication.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import {
  ADMISSION_ALLOW,
  ADMISSION_DENY,
  BatchWriter,
  OP_ADMISSION_ADD,
  OP_ANNOUNCE,
} from '../../base/log/operations.ts';
import { ContentsReader } from './contents-reader.ts';
import { TrackerDatabase } from './database.ts';
import { TABLES_FILE } from './schema.ts';
import { openForContents, preparePages } from './select-contents.ts';
import { fromHex } from './testing/test-tables.ts';

const [OLD, NEW, OTHER] = ['1', '2', '3'].map((digit) => digit.repeat(40));
const PLACE = new Uint8Array(PATH_KEY_BYTES).fill(1);
const ELSEWHERE = new Uint8Array(PATH_KEY_BYTES).fill(2);

/** Tables to which a test applies one operation per second, and their list. */
function stage(t: TestContext) {
  const path = join(temporaryFolder(), TABLES_FILE);
  const db = TrackerDatabase.open(path);
  t.after(() => db.close());
  const reader = ContentsReader.open(path, Number);
  t.after(() => reader.close());
  let seconds = 0;
  const apply = (write: (writer: BatchWriter) => void) => {
    const writer = new BatchWriter(4_096);
    write(writer);
    db.applyBatches([{ index: BigInt(++seconds), batch: writer.take(seconds * 1_000) }]);
  };
  const peerOf = (sha1: string) => new Uint8Array([10, 0, 0, Number(sha1[0]), 1, 1]);
  return {
    path,
    db,
    reader,
    apply,
    /** A peer announces the content, and publishes it if there is a place. */
    share(sha1: string, place?: Uint8Array, atMs = 0, isFirst = true) {
      apply((writer) => {
        writer.shared(fromHex(sha1), 0, isFirst, place && unsignedPublication(place, atMs));
        writer.peer(OP_ANNOUNCE, 0, fromHex(sha1), 0, peerOf(sha1), 0, 0);
      });
    },
    stop: (sha1: string) => apply((writer) => writer.stop(0, fromHex(sha1), 0, peerOf(sha1), 0)),
    forget: (sha1: string) => apply((writer) => writer.forget(fromHex(sha1), 0)),
    listed: () => reader.contents({ limit: 10 }).contents.map(({ sha1 }) => sha1),
    dateOf: (sha1: string) => reader.content(sha1, { limit: 1 })?.sharedAt,
  };
}

test('the newest version with seeders replaces the older ones in the list, which stay reachable', (t) => {
  const { share, stop, listed, dateOf } = stage(t);
  share(OLD, PLACE, 100);
  share(NEW, PLACE, 200);
  assert.deepEqual(listed(), [NEW]);
  assert.deepEqual([dateOf(OLD), dateOf(NEW)], [1, 2]);
  stop(NEW);
  assert.deepEqual(listed(), [OLD, NEW], 'without seeders, it replaces nothing');
  share(NEW, PLACE, 200, false);
  assert.deepEqual(listed(), [NEW]);
  assert.equal(dateOf(NEW), 2, 'the date survives a restart of the peer');
  share(OLD, PLACE, 300, false);
  assert.deepEqual(listed(), [OLD], 'the old version was restored');
  assert.equal(dateOf(OLD), 5);
});

test('a version that is denied replaces nothing', (t) => {
  const { share, apply, listed } = stage(t);
  share(OLD, PLACE, 100);
  share(NEW, PLACE, 200);
  apply((writer) => {
    writer.admissionMode(ADMISSION_DENY);
    writer.admission(OP_ADMISSION_ADD, ADMISSION_DENY, fromHex(NEW));
  });
  assert.deepEqual(listed(), [OLD]);
});

test('an allow-list leaves only its own contents in the list, page by page and in order', (t) => {
  const { reader, share, apply } = stage(t);
  for (const sha1 of [OLD, NEW, OTHER]) share(sha1);
  apply((writer) => {
    writer.admissionMode(ADMISSION_ALLOW);
    for (const sha1 of [OTHER, '0'.repeat(40), OLD]) writer.admission(OP_ADMISSION_ADD, ADMISSION_ALLOW, fromHex(sha1));
  });
  const first = reader.contents({ limit: 1 });
  assert.deepEqual([first.contents.map(({ sha1, seeders }) => [sha1, seeders]), first.next], [[[OLD, 1]], OLD]);
  const second = reader.contents({ after: OLD, limit: 1 });
  assert.deepEqual([second.contents.map(({ sha1 }) => sha1), second.next], [[OTHER], null]);
});

test('a content that came from elsewhere, or without a publication, replaces nothing', (t) => {
  const { share, listed } = stage(t);
  share(OLD, PLACE, 100);
  share(NEW, ELSEWHERE, 200);
  share(OTHER);
  assert.deepEqual(listed(), [OLD, NEW, OTHER]);
});

test('nobody can replace the content of somebody else by publishing it too', (t) => {
  const { share, listed } = stage(t);
  share(OLD, PLACE, 100);
  share(OLD, ELSEWHERE, 200, false);
  share(NEW, ELSEWHERE, 300);
  assert.deepEqual(listed(), [OLD, NEW], 'it was published in another place before');
  const unsigned = stage(t);
  unsigned.share(OLD);
  unsigned.share(OLD, ELSEWHERE, 200, false);
  unsigned.share(NEW, ELSEWHERE, 300);
  assert.deepEqual(unsigned.listed(), [OLD, NEW], 'it came without a publication before');
  const disputed = stage(t);
  disputed.share(OLD, PLACE, 100);
  disputed.share(OLD, ELSEWHERE, 200);
  disputed.share(OLD, ELSEWHERE, 201);
  disputed.share(NEW, ELSEWHERE, 300);
  assert.deepEqual(disputed.listed(), [OLD, NEW], 'two peers claim to have brought it');
});

test('nobody can bring back an old version by publishing the new one too', (t) => {
  const { share, listed } = stage(t);
  share(OLD, PLACE, 100);
  share(NEW, PLACE, 200);
  share(NEW, ELSEWHERE, 300, false);
  assert.deepEqual(listed(), [NEW]);
});

test('a publication counts if the same peer announced the content without it a moment before', (t) => {
  const { share, listed } = stage(t);
  share(OLD);
  share(OLD, PLACE, 100);
  share(NEW, PLACE, 200);
  assert.deepEqual(listed(), [NEW]);
});

test('an old publication that somebody repeats changes nothing', (t) => {
  const { share, listed, dateOf } = stage(t);
  share(OLD, PLACE, 100);
  share(NEW, PLACE, 200);
  share(OLD, PLACE, 100, false);
  assert.deepEqual(listed(), [NEW]);
  assert.equal(dateOf(OLD), 1);
});

test('a content that is forgotten loses its date', (t) => {
  const { share, stop, forget, dateOf } = stage(t);
  share(OLD, PLACE, 100);
  forget(OLD);
  assert.equal(dateOf(OLD), 1, 'it has a peer');
  stop(OLD);
  forget(OLD);
  share(OLD, undefined);
  assert.equal(dateOf(OLD), 5);
});

test('snapshots of tables with and without dates can replace each other', (t) => {
  const [dated, undated] = [stage(t), stage(t)];
  dated.share(OLD, PLACE, 100);
  undated.stop(OLD);
  const copies = [dated, undated].map(({ db }) => {
    const path = join(temporaryFolder(), 'snapshot');
    db.snapshot(path);
    return path;
  });
  undated.db.restore(1n, copies[0]);
  assert.equal(undated.dateOf(OLD), 1);
  dated.db.restore(1n, copies[1]);
  assert.deepEqual(dated.listed(), []);
  dated.share(NEW, PLACE, 200);
  assert.equal(dated.dateOf(NEW), 2);
});

test('a page looks for the seeders of a place only once, however many contents and leechers somebody put there', (t) => {
  const { path, share } = stage(t);
  for (let n = 0; n < 20; n++) share(n.toString(16).padStart(40, '0'), PLACE, n);
  const tables = openForContents(path);
  t.after(() => tables.close());
  let lookups = 0;
  const prepare = tables.prepare.bind(tables);
  tables.prepare = (sql) => {
    const statement = prepare(sql);
    const get = statement.get.bind(statement);
    return Object.assign(statement, {
      get(...place: Uint8Array[]) {
        lookups += place.length;
        return get(...place);
      },
    });
  };
  const page = preparePages(tables);
  assert.equal(page('', 100).length, 1);
  assert.equal(lookups, 1);
  share(OLD, PLACE, 100);
  assert.deepEqual(
    page('', 100).map((content) => (content as { sha1: string }).sha1),
    [OLD],
    'the next page looks again',
  );
});
