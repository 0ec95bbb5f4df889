import type { DatabaseSync, StatementSync } from 'node:sqlite';
import { type Baseline, isListed, packBaselines, unpackBaselines } from '../../state/users/baseline.ts';
import { prepareWithBigInts, type Statement } from '../sql/statement.ts';

/** A row of TOTALS. */
export class TotalsRow {
  readonly baselines: Baseline[];
  changed: number | null;
  uploaded: number;
  downloaded: number;
  creditedUpload: number;
  creditedDownload: number;
  seedingSeconds: number;
  completions: number;
  seededUntil: number;
  touched: number | null;
  implausibleUpload: number;
  implausibleDownload: number;
  uploadFactor: number;
  downloadFactor: number;
  /** Whether PRESENT has the pair. */
  readonly wasPresent: boolean;

  constructor(stored: StoredRow) {
    this.baselines = unpackBaselines(stored[0]);
    this.changed = stored[1];
    this.uploaded = stored[2];
    this.downloaded = stored[3];
    this.creditedUpload = stored[4];
    this.creditedDownload = stored[5];
    this.seedingSeconds = stored[6];
    this.completions = stored[7];
    this.seededUntil = stored[8];
    this.touched = stored[9];
    this.implausibleUpload = stored[10];
    this.implausibleDownload = stored[11];
    this.uploadFactor = stored[12];
    this.downloadFactor = stored[13];
    this.wasPresent = this.baselines.some(isListed);
  }
}

const COLUMNS = `baselines, changed, uploaded, downloaded, credited_upload, credited_download, seeding_seconds, completions,
  seeded_until, touched, implausible_upload, implausible_download, own_upload_factor, own_download_factor`;
type StoredRow = readonly [
  baselines: Uint8Array,
  changed: number | null,
  ...totals: [number, number, number, number, number, number, number],
  touched: number | null,
  ...more: [number, number, number, number],
];
const NO_ROW: StoredRow = [new Uint8Array(0), null, 0, 0, 0, 0, 0, 0, 0, null, 0, 0, 1, 1];

/** Reads and writes the rows of TOTALS by the numbers of user and content, and keeps PRESENT in step. */
export class TotalsRows {
  readonly #select: StatementSync;
  readonly #save: Statement;
  readonly #present: { readonly add: Statement; readonly remove: Statement };

  constructor(db: DatabaseSync) {
    this.#select = db.prepare(`SELECT ${COLUMNS} FROM TOTALS WHERE key = ? << 32 | ?`);
    this.#select.setReturnArrays(true);
    const sql = (text: string) => prepareWithBigInts(db, text);
    this.#save = sql(
      `INSERT OR REPLACE INTO TOTALS (key, ${COLUMNS}) VALUES (? << 32 | ?${', ?'.repeat(NO_ROW.length)})`,
    );
    this.#present = {
      add: sql('INSERT INTO PRESENT VALUES (? << 32 | ?)'),
      remove: sql('DELETE FROM PRESENT WHERE place = ? << 32 | ?'),
    };
  }

  read(user: number, content: number): TotalsRow {
    return new TotalsRow((this.#select.get(user, content) as unknown as StoredRow | undefined) ?? NO_ROW);
  }

  write(user: number, content: number, row: TotalsRow): void {
    const values = [
      packBaselines(row.baselines),
      row.changed,
      row.uploaded,
      row.downloaded,
      row.creditedUpload,
      row.creditedDownload,
      row.seedingSeconds,
      row.completions,
      row.seededUntil,
      row.touched,
      row.implausibleUpload,
      row.implausibleDownload,
      row.uploadFactor,
      row.downloadFactor,
    ];
    this.#save.run(user, content, ...values);
    if (row.baselines.some(isListed) !== row.wasPresent)
      this.#present[row.wasPresent ? 'remove' : 'add'].run(content, user);
  }
}
