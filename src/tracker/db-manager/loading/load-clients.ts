import type { DatabaseSync } from 'node:sqlite';
import { textOfHex } from '../../base/log/reports.ts';
import { isListed, unpackBaselines } from '../../state/users/baseline.ts';
import type { PresentClients } from '../../state/users/present-clients.ts';
import { JoinedColumn, joined } from '../sql/joined-column.ts';
import { PRESENT_TOTALS } from '../users/private-tables.ts';

const PAGE_ROWS = 2_048;

/**
 * Fills the memory with the clients that the tables list. Pauses after each one.
 * @param users their IDs by their numbers
 */
export function* loadClients(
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
  for (let rows = PAGE_ROWS; rows === PAGE_ROWS; ) {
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
