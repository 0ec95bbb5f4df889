import type { DatabaseSync } from 'node:sqlite';
import { prepareWithBigInts } from '../tables/statement.ts';
import { type Baseline, credit, packBaselines, unpackBaselines } from './baselines.ts';
import { isReport, type LoggedChange, type Report, readChange, readReport } from './private-operations.ts';
import { createPrivateTables, hasPrivateTables, readSite, type SiteRow } from './private-tables.ts';
import type { Factors } from './records.ts';

/** Reports to sort and apply together. */
const MAX_GATHERED = 1 << 16;

/**
 * Applies the operation PRIVATE to its tables, inside the caller's transaction. That transaction also stores the position in the log,
 * so each report is applied exactly once.
 *
 * Reports are gathered and applied by user, so that each page is written once. Those of one user stay in the order of the log, and none
 * passes a change of users or factors. The result does not depend on where the transactions begin.
 */
export class PrivateWriter {
  readonly #db: DatabaseSync;
  #statements: Statements | undefined;
  #reports: Report[] = [];

  constructor(db: DatabaseSync) {
    this.#db = db;
  }

  /** Takes the operation at `at`. @throws {BatchError} */
  add(batch: Uint8Array, at: number): void {
    if (isReport(batch, at)) {
      if (this.#reports.push(readReport(batch, at)) === MAX_GATHERED) this.finish();
    } else {
      this.finish();
      this.#change(readChange(batch, at));
    }
  }

  /** Writes the reports that are gathered. Call this before the commit. */
  finish(): void {
    const reports = this.#reports;
    if (reports.length === 0) return;
    this.#reports = [];
    if (!hasPrivateTables(this.#db)) return;
    this.#statements ??= prepare(this.#db);
    const site = readSite(this.#db);
    const byUser = Map.groupBy(reports.keys(), (at) => reports[at].user);
    for (const user of [...byUser.keys()].sort()) {
      this.#creditUser(this.#statements, site, user, reports, byUser.get(user) as number[]);
    }
    this.#statements.countReports.run(reports.length);
  }

  /** @param own the positions of this user's reports */
  #creditUser(statements: Statements, site: SiteRow, id: string, reports: readonly Report[], own: readonly number[]) {
    const user = statements.user.get(id) as Factors | undefined;
    // The user was removed while these reports were on their way.
    if (user === undefined) return;
    for (const [content, positions] of Map.groupBy(own, (at) => reports[at].content)) {
      const sha1 = Buffer.from(content, 'latin1').toString('hex');
      const row = rowOf(statements.totals.get(sha1, id) as unknown as StoredRow);
      const uploadFactor = site.uploadFactor * row.uploadFactor * user.uploadFactor;
      const downloadFactor = site.downloadFactor * row.downloadFactor * user.downloadFactor;
      for (const at of positions) {
        if (add(row, reports[at], uploadFactor, downloadFactor)) row.changed = site.lastReport + at + 1;
      }
      statements.saveTotals.run(
        id,
        sha1,
        row.uploaded,
        row.downloaded,
        row.creditedUpload,
        row.creditedDownload,
        row.seedingSeconds,
        row.completions,
        row.seededUntil,
        row.changed,
        packBaselines(row.baselines),
      );
    }
  }

  #change({ site, removeUsers, users, contents, feedId }: LoggedChange): void {
    createPrivateTables(this.#db);
    this.#statements ??= prepare(this.#db);
    const { saveSite, removeUser, removeTotals, saveUser, saveFactors, removeFactors } = this.#statements;
    const prefixes = JSON.stringify(site.clientPrefixes);
    saveSite.run(
      Number(site.isPrivate),
      site.uploadFactor,
      site.downloadFactor,
      site.peersPerContent,
      prefixes,
      feedId,
    );
    for (const id of removeUsers) {
      removeUser.run(id);
      removeTotals.run(id);
    }
    for (const user of users) {
      saveUser.run(
        user.id,
        user.keyHash,
        user.expiresAt,
        Number(user.isEnabled),
        Number(user.mayLeech),
        user.uploadFactor,
        user.downloadFactor,
        user.peersPerContent,
      );
    }
    for (const { sha1, uploadFactor, downloadFactor } of contents) {
      if (uploadFactor === 1 && downloadFactor === 1) removeFactors.run(sha1);
      else saveFactors.run(sha1, uploadFactor, downloadFactor);
    }
  }
}

/** A row of TOTALS, with the factors of its content. */
interface Row extends Factors {
  uploaded: number;
  downloaded: number;
  creditedUpload: number;
  creditedDownload: number;
  seedingSeconds: number;
  completions: number;
  seededUntil: number;
  changed: number | null;
  readonly baselines: Baseline[];
}

/** Adds the credit of a report to its row. @returns true if the totals have changed */
function add(row: Row, report: Report, uploadFactor: number, downloadFactor: number): boolean {
  const { uploaded, downloaded, seedingSince, completions } = credit(row.baselines, report);
  // While several clients of a user seed the same content, the time counts once.
  const seconds = Math.max(0, report.time - Math.max(seedingSince, row.seededUntil));
  if (seconds > 0) row.seededUntil = report.time;
  row.uploaded = sum(row.uploaded, uploaded);
  row.downloaded = sum(row.downloaded, downloaded);
  row.creditedUpload = sum(row.creditedUpload, uploaded * uploadFactor);
  row.creditedDownload = sum(row.creditedDownload, downloaded * downloadFactor);
  row.seedingSeconds += seconds;
  row.completions += completions;
  return uploaded + downloaded + seconds + completions > 0;
}

/** A client can report any number. Totals stop at the highest one that JSON carries exactly. */
function sum(total: number, more: number): number {
  return Math.min(total + more, Number.MAX_SAFE_INTEGER);
}

/** The columns of `totals`. They are null if the row does not exist. */
type StoredRow = readonly [baselines: Uint8Array | null, ...numbers: (number | null)[]];

function rowOf(stored: StoredRow): Row {
  return {
    baselines: stored[0] === null ? [] : unpackBaselines(stored[0]),
    uploaded: stored[1] ?? 0,
    downloaded: stored[2] ?? 0,
    creditedUpload: stored[3] ?? 0,
    creditedDownload: stored[4] ?? 0,
    seedingSeconds: stored[5] ?? 0,
    completions: stored[6] ?? 0,
    seededUntil: stored[7] ?? 0,
    changed: stored[8],
    uploadFactor: stored[9] ?? 1,
    downloadFactor: stored[10] ?? 1,
  };
}

type Statements = ReturnType<typeof prepare>;

function prepare(db: DatabaseSync) {
  const sql = (text: string) => prepareWithBigInts(db, text);
  const totals = db.prepare(
    `SELECT baselines, uploaded, downloaded, credited_upload, credited_download, seeding_seconds, completions, seeded_until,
       changed, upload_factor, download_factor
     FROM (SELECT 1) LEFT JOIN FACTORS ON FACTORS.sha1 = ?1 LEFT JOIN TOTALS ON user = ?2 AND TOTALS.sha1 = ?1`,
  );
  totals.setReturnArrays(true);
  return {
    totals,
    user: db.prepare('SELECT upload_factor AS uploadFactor, download_factor AS downloadFactor FROM USERS WHERE id = ?'),
    saveTotals: sql(
      `INSERT INTO TOTALS VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11) ON CONFLICT DO UPDATE
       SET (uploaded, downloaded, credited_upload, credited_download, seeding_seconds, completions, seeded_until, changed, baselines)
         = (?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11)`,
    ),
    countReports: sql('UPDATE SITE SET last_report = last_report + ?'),
    saveSite: sql(
      `INSERT INTO SITE VALUES (1, ?1, ?2, ?3, ?4, ?5, ?6, 0) ON CONFLICT DO UPDATE
       SET (is_private, upload_factor, download_factor, peers_per_content, client_prefixes) = (?1, ?2, ?3, ?4, ?5)`,
    ),
    saveUser: sql('INSERT OR REPLACE INTO USERS VALUES (?, ?, ?, ?, ?, ?, ?, ?)'),
    removeUser: sql('DELETE FROM USERS WHERE id = ?'),
    removeTotals: sql('DELETE FROM TOTALS WHERE user = ?'),
    saveFactors: sql('INSERT OR REPLACE INTO FACTORS VALUES (?, ?, ?)'),
    removeFactors: sql('DELETE FROM FACTORS WHERE sha1 = ?'),
  };
}
