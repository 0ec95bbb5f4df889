import type { DatabaseSync } from 'node:sqlite';
import { ADMISSION_PUBLISHED } from '../../base/log/operations.ts';
import { prepareWithBigInts } from '../sql/statement.ts';

export type WriterStatements = ReturnType<typeof prepareWriting>;

/** Prepares the SQL of DatabaseWriter. */
export function prepareWriting(db: DatabaseSync) {
  const sql = (text: string) => prepareWithBigInts(db, text);
  return {
    insert: sql('INSERT OR IGNORE INTO CONTENTS (sha1, peer_id, "left", last_seen) VALUES (?, ?, ?, ?)'),
    update: sql('UPDATE CONTENTS SET "left" = ?, last_seen = ? WHERE sha1 = ? AND peer_id = ?'),
    // A touch never turns a leecher into a seeder; only an announce does.
    touch: sql(
      `UPDATE CONTENTS SET "left" = iif((?1 = 0) = ("left" = 0), ?1, "left"), last_seen = ?2 WHERE sha1 = ?3 AND peer_id = ?4`,
    ),
    remove: sql('DELETE FROM CONTENTS WHERE sha1 = ? AND peer_id = ?'),
    expire: sql('DELETE FROM CONTENTS WHERE sha1 = ? AND peer_id = ? AND last_seen <= ?'),
    complete: sql('UPDATE CONTENTS SET "left" = 0, last_seen = ? WHERE sha1 = ? AND peer_id = ? AND "left" <> 0'),
    open: sql('INSERT OR IGNORE INTO SWARM (sha1, completed) VALUES (?, 0)'),
    completed: sql('UPDATE SWARM SET completed = completed + ? WHERE sha1 = ?'),
    downloads: sql(
      `INSERT INTO SWARM (sha1, completed) VALUES (?, ?)
       ON CONFLICT (sha1) DO UPDATE SET completed = excluded.completed WHERE completed < excluded.completed`,
    ),
    // The cast keeps the original bytes, even if they are not valid UTF-8.
    name: sql(
      `INSERT INTO SWARM (sha1, name, size, completed) VALUES (?, CAST(? AS TEXT), ?, 0)
       ON CONFLICT (sha1) DO UPDATE SET name = excluded.name, size = excluded.size WHERE name IS NULL`,
    ),
    forget: sql(
      `DELETE FROM SWARM WHERE sha1 = ?1 AND NOT EXISTS (SELECT 1 FROM CONTENTS WHERE sha1 = ?1)
       AND NOT EXISTS (SELECT 1 FROM ADMISSION WHERE list = ${ADMISSION_PUBLISHED} AND sha1 = ?1)`,
    ),
    addPeer: sql(
      `INSERT INTO PEER_INFO (id, host, port, contents) VALUES (?, ?, ?, ?)
       ON CONFLICT (id) DO UPDATE SET contents = contents + excluded.contents`,
    ),
    dropPeer: sql('DELETE FROM PEER_INFO WHERE id = ? AND contents = ?'),
    losePeer: sql('UPDATE PEER_INFO SET contents = contents - ? WHERE id = ?'),
    secret: sql('UPDATE META SET secret = ?'),
  };
}
