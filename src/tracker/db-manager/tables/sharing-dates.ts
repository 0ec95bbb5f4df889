import type { DatabaseSync } from 'node:sqlite';
import { PATH_KEY_BYTES } from '../../../bittorrent/publication.ts';
import { SHARED_FIRST, SHARED_FLAGS, SHARED_PLACE, SHARED_PUBLISHED, SHARED_TIME } from '../../base/log/operations.ts';
import { prepareWithBigInts } from '../sql/statement.ts';

/**
 * Applies the operation SHARED to its table.
 *
 * The table says when each content was shared, and from which place it came. Contents from the same place are versions of each other, see
 * `preparePages` in select-contents.ts.
 *
 * - `shared_at`: seconds of cluster time.
 * - `place`: the key of its first publication (bittorrent/publication.ts). It counts only if it came from the peer that brought the
 *   content to the tracker; otherwise it is NULL.
 * - `published_at`: the time in the newest publication for this place.
 * - `is_disputed`: 1 once the content is published in another place too. It still replaces older versions, but nothing replaces it.
 *
 * If it were not for these rules, a stranger could publish the content of somebody else, and then replace it.
 */
export class SharingDates {
  readonly #statements: ReturnType<typeof prepare>;

  constructor(db: DatabaseSync) {
    this.#statements = prepare(db);
  }

  /** @param seen time of the batch, seconds of cluster time */
  apply(sha1: string, batch: Uint8Array, at: number, view: DataView, seen: number): void {
    const { insert, settle, publish, dispute } = this.#statements;
    const flags = batch[at + SHARED_FLAGS];
    insert.run(sha1, seen);
    if ((flags & SHARED_PUBLISHED) === 0) return;
    const place = batch.subarray(at + SHARED_PLACE, at + SHARED_PLACE + PATH_KEY_BYTES);
    const time = view.getFloat64(at + SHARED_TIME, true);
    if ((flags & SHARED_FIRST) !== 0 && settle.run(place, time, sha1).changes === 1n) return;
    if (publish.run(seen, time, sha1, place, time).changes === 0n) dispute.run(sha1, place);
  }

  /** Forgets a content that has no peers. */
  forget(sha1: string): void {
    this.#statements.forget.run(sha1, sha1);
  }
}

function prepare(db: DatabaseSync) {
  const sql = (text: string) => prepareWithBigInts(db, text);
  return {
    insert: sql('INSERT OR IGNORE INTO SHARED VALUES (?, ?, NULL, 0, 0)'),
    settle: sql('UPDATE SHARED SET place = ?, published_at = ? WHERE sha1 = ? AND place IS NULL'),
    publish: sql('UPDATE SHARED SET shared_at = ?, published_at = ? WHERE sha1 = ? AND place = ? AND published_at < ?'),
    dispute: sql('UPDATE SHARED SET is_disputed = 1 WHERE sha1 = ? AND place <> ?'),
    forget: sql('DELETE FROM SHARED WHERE sha1 = ? AND NOT EXISTS (SELECT 1 FROM CONTENTS WHERE sha1 = ?)'),
  };
}
