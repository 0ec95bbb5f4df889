import type { DatabaseSync } from 'node:sqlite';
import { textOfHex } from '../../base/log/reports.ts';
import type { ContentFactors } from '../../base/user-records.ts';
import { isListed, unpackBaselines } from '../../state/users/baseline.ts';
import type { PresentClients } from '../../state/users/present-clients.ts';
import type { PrivateState } from '../../state/users/private-state.ts';
import type { ContentNotes } from '../../state/users/site-contents.ts';
import { JoinedColumn, joined } from '../sql/joined-column.ts';
import { HAS_FACTORS, HAS_NOTES, hasPrivateTables, PRESENT_TOTALS, readSite, userOf } from '../users/private-tables.ts';

/** About ten milliseconds of loading. */
const PAGE_ROWS = 2_048;

/** Fills an empty state from the tables, with a pause after each page of rows. */
export function* loadUsers(db: DatabaseSync, state: PrivateState): Generator<void, void> {
  state.setSite(readSite(db));
  if (!hasPrivateTables(db)) return;
  let rows = 0;
  for (const _ of loadRows(db, state)) if (++rows % PAGE_ROWS === 0) yield;
}

function* loadRows(db: DatabaseSync, state: PrivateState): Generator<void, void> {
  const ids = new Map<number, string>();
  for (const row of db.prepare('SELECT * FROM USERS').iterate()) {
    const user = userOf(row);
    ids.set(row.number as number, user.id);
    yield state.putUser(user);
  }
  const factors = `SELECT sha1, upload_factor AS uploadFactor, download_factor AS downloadFactor
    FROM SITE_CONTENTS INDEXED BY WITH_FACTORS WHERE ${HAS_FACTORS}`;
  for (const row of db.prepare(factors).iterate()) yield state.contents.putFactors(row as unknown as ContentFactors);
  const contents = `SELECT sha1, second_hash AS secondHash, removal_reason AS removalReason FROM SITE_CONTENTS
    WHERE ${HAS_NOTES}`;
  for (const content of db.prepare(contents).iterate()) yield state.putContent(content as unknown as ContentNotes);
  yield* loadClients(db, ids, state.clients);
}

/**
 * Fills the memory with the clients that the tables list. Pauses after each one.
 * @param users their IDs by their numbers
 */
function* loadClients(
  db: DatabaseSync,
  users: ReadonlyMap<number, string>,
  clients: PresentClients,
): Generator<void, void> {
  const sha1Of = db.prepare('SELECT sha1 FROM SITE_CONTENTS WHERE number = ?');
  const page = db.prepare(
    `SELECT count(*), ${joined('place >> 32')}, ${joined('place & 0xffffffff')}, ${joined('hex(baselines)')}
     FROM (SELECT place, baselines FROM ${PRESENT_TOTALS} WHERE place > (? << 32 | ?) ORDER BY place LIMIT ${PAGE_ROWS})`,
  );
  page.setReturnArrays(true);
  const last = { content: 0, user: 0, infoHash: '' };
  for (let rows = PAGE_ROWS; rows === PAGE_ROWS;) {
    const [count, ...columns] = page.get(last.content, last.user) as unknown as [number, ...(Uint8Array | null)[]];
    const [contents, userNumbers, baselines] = columns.map((column) => new JoinedColumn(column));
    rows = count;
    for (let row = 0; row < rows; row++) {
      const content = contents.number();
      if (content !== last.content) last.infoHash = textOfHex(sha1Of.get(content)?.sha1 as string);
      last.content = content;
      last.user = userNumbers.number();
      for (const baseline of unpackBaselines(Buffer.from(baselines.text(), 'hex'))) {
        if (isListed(baseline)) yield clients.load(users.get(last.user) as string, last.infoHash, baseline);
      }
    }
  }
}
