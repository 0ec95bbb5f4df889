import type { DatabaseSync } from 'node:sqlite';
import { formatInfoHash } from '../../../bittorrent/info-hash.ts';
import { freeBuffer } from '../../../runtime/free-buffer.ts';
import { endsStep, type Steps } from '../../../runtime/steps.ts';
import {
  ADMISSION_ALLOW,
  ADMISSION_DENY,
  type DraftPart,
  OP_ADMISSION_ADD,
  OP_ADMISSION_MODE,
  OP_ADMISSION_REMOVE,
  operationLength,
} from '../../base/log/operations.ts';
import { createLevel6Tables, hasLevel6Tables } from '../migrations/level-6-tables.ts';
import { prepareWithBigInts, type Statement } from '../sql/statement.ts';

/** Applies the operations on the mode, the lists and the blocked networks, in the caller's transaction. */
export class AdmissionWriter {
  readonly #db: DatabaseSync;
  readonly #mode: Statement;
  readonly #list: Statement;
  readonly #unlist: Statement;

  constructor(db: DatabaseSync) {
    this.#db = db;
    this.#mode = prepareWithBigInts(db, 'UPDATE META SET admission_mode = ?');
    this.#list = prepareWithBigInts(db, 'INSERT OR IGNORE INTO ADMISSION (list, sha1) VALUES (?, ?)');
    this.#unlist = prepareWithBigInts(db, 'DELETE FROM ADMISSION WHERE list = ? AND sha1 = ?');
  }

  /** Applies the operation at `at`, if it changes the mode or a list. */
  apply(operations: Uint8Array, at: number): void {
    const code = operations[at];
    const list = operations[at + 1] === ADMISSION_DENY ? ADMISSION_DENY : ADMISSION_ALLOW;
    if (code === OP_ADMISSION_MODE) this.#mode.run(operations[at + 1]);
    if (code === OP_ADMISSION_ADD) this.#list.run(list, formatInfoHash(operations, at + 2));
    if (code === OP_ADMISSION_REMOVE) this.#unlist.run(list, formatInfoHash(operations, at + 2));
  }

  /** Does the same as `AdmissionDraft.add`. */
  *addPart({ draft, isFirst, isLast, operations }: DraftPart): Steps {
    const db = this.#db;
    createLevel6Tables(db);
    if (isFirst) db.exec('DELETE FROM ADMISSION_DRAFT');
    else if (draft !== db.prepare('SELECT draft FROM ADMISSION_DRAFT LIMIT 1').get()?.draft) return;
    prepareWithBigInts(db, 'INSERT INTO ADMISSION_DRAFT (draft, operations) VALUES (?, ?)').run(draft, operations);
    if (!isLast) return;
    for (const { operations: part } of readDraft(db)) {
      for (let at = 0, count = 0; at < part.length; at += operationLength(part, at)) {
        this.apply(part, at);
        if (endsStep(count++)) yield;
      }
    }
    db.exec('DELETE FROM ADMISSION_DRAFT');
  }

  setNetwork({ network, isBlocked }: { network: string; isBlocked: boolean }): void {
    createLevel6Tables(this.#db);
    const sql = isBlocked
      ? 'INSERT OR IGNORE INTO BLOCKED_NETWORK VALUES (?)'
      : 'DELETE FROM BLOCKED_NETWORK WHERE network = ?';
    prepareWithBigInts(this.#db, sql).run(network);
  }
}

/** Yields the stored parts of a draft. Each is valid until the next. */
export function* readDraft(db: DatabaseSync): Generator<DraftPart> {
  if (!hasLevel6Tables(db)) return;
  const next = db.prepare('SELECT part, draft, operations FROM ADMISSION_DRAFT WHERE part > ? ORDER BY part LIMIT 1');
  for (let row = next.get(0), isFirst = true; row !== undefined; row = next.get(row.part), isFirst = false) {
    const operations = (row.operations as Uint8Array | null) ?? new Uint8Array(0);
    yield { draft: row.draft as number, isFirst, isLast: false, operations };
    freeBuffer(operations);
  }
}

export function readBlockedNetworks(db: DatabaseSync): string[] {
  if (!hasLevel6Tables(db)) return [];
  const rows = db.prepare('SELECT network FROM BLOCKED_NETWORK').all();
  return rows.map(({ network }) => network as string);
}
