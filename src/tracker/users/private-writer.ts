import type { DatabaseSync } from 'node:sqlite';
import { prepareWithBigInts } from '../tables/statement.ts';
import { type Baseline, credit, packBaselines, unpackBaselines } from './baselines.ts';
import { isReport, type LoggedChange, type Report, readChange, readReport } from './private-operations.ts';
import { createPrivateTables, hasPrivateTables, OF_USER, readSite } from './private-tables.ts';
import type { Factors } from './records.ts';

/** Reports to sort and apply together. */
const MAX_GATHERED = 1 << 16;
/** From this many reports in a transaction on, the page cache grows. They change the index of the feed in no order. */
const MANY_REPORTS = 1_000;
const BUSY_CACHE_KIB = 32 << 10;
/** Users and contents to keep in memory, of each. */
const MAX_CACHED = 1 << 18;

/** A row of USERS or SITE_CONTENTS. */
interface Numbered extends Factors {
  readonly number: number;
}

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
  /** By `Report.user` and `Report.content`. */
  readonly #users = new Map<string, Numbered>();
  readonly #contents = new Map<string, Numbered>();
  /** `SITE.operations` as this writer left it. Any other value means that a snapshot has replaced the tables. */
  #operations = 0;

  constructor(db: DatabaseSync) {
    this.#db = db;
  }

  /** True once this writer has applied an operation. */
  get isInUse(): boolean {
    return this.#statements !== undefined;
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
    if (reports.length >= MANY_REPORTS) this.#enlargeCache();
    const site = readSite(this.#db);
    if (site.operations !== this.#operations) {
      this.#users.clear();
      this.#contents.clear();
    }
    const contents = reports.map(({ content }) => this.#contentOf(content));
    const users = reports.map(({ user }) => this.#userOf(user));
    // Sorts by the number of the user, and then by the position among the reports.
    const order = Float64Array.from(users, (user, at) => (user?.number ?? 0) * MAX_GATHERED + at).sort();
    const rows = new Map<number, Row>();
    for (let i = 0; i < order.length; i++) {
      const at = order[i] % MAX_GATHERED;
      const user = users[at];
      // The user was removed while this report was on its way.
      if (user === undefined) continue;
      const content = contents[at];
      const row = rows.get(content.number) ?? this.#read(user.number, content.number);
      rows.set(content.number, row);
      const uploadFactor = site.uploadFactor * content.uploadFactor * user.uploadFactor;
      const downloadFactor = site.downloadFactor * content.downloadFactor * user.downloadFactor;
      if (add(row, reports[at], uploadFactor, downloadFactor)) row.changed = site.operations + at + 1;
      if (i + 1 < order.length && users[order[i + 1] % MAX_GATHERED]?.number === user.number) continue;
      for (const [number, each] of rows) this.#write(user.number, number, each);
      rows.clear();
    }
    this.#sql.count.run(reports.length);
    this.#operations = site.operations + reports.length;
  }

  get #sql(): Statements {
    this.#statements ??= prepare(this.#db);
    return this.#statements;
  }

  #enlargeCache(): void {
    // A negative size is in KiB.
    const { cache_size: size } = this.#db.prepare('PRAGMA cache_size').get() as { cache_size: number };
    if (-size < BUSY_CACHE_KIB) this.#db.exec(`PRAGMA cache_size = -${BUSY_CACHE_KIB}`);
  }

  #userOf(id: string): Numbered | undefined {
    return this.#users.get(id) ?? cached(this.#users, id, this.#sql.user.get(id) as Numbered | undefined);
  }

  /** Numbers a content that is new. */
  #contentOf(content: string): Numbered {
    const known = this.#contents.get(content);
    if (known !== undefined) return known;
    const sha1 = Buffer.from(content, 'latin1').toString('hex');
    const { content: select, saveContent } = this.#sql;
    const stored = select.get(sha1);
    if (stored === undefined) saveContent.run(sha1, 1, 1);
    return cached(this.#contents, content, (stored ?? select.get(sha1)) as unknown as Numbered);
  }

  #read(user: number, content: number): Row {
    const stored = this.#sql.totals.get(user, content) as unknown as StoredRow | undefined;
    return rowOf(stored ?? NO_ROW);
  }

  #write(user: number, content: number, row: Row): void {
    this.#sql.saveTotals.run(
      user,
      content,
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

  #change({ site, removeUsers, users, contents, feedId }: LoggedChange): void {
    createPrivateTables(this.#db);
    const { saveSite, count, removeUser, removeTotals, saveUser, saveContent } = this.#sql;
    const prefixes = JSON.stringify(site.clientPrefixes);
    saveSite.run(
      Number(site.isPrivate),
      site.uploadFactor,
      site.downloadFactor,
      site.peersPerContent,
      prefixes,
      feedId,
    );
    count.run(1);
    this.#operations++;
    for (const id of removeUsers) {
      const user = this.#sql.user.get(id) as Numbered | undefined;
      if (user !== undefined) removeTotals.run(user.number);
      removeUser.run(id);
      this.#users.delete(id);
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
      this.#users.delete(user.id);
    }
    for (const { sha1, uploadFactor, downloadFactor } of contents) {
      saveContent.run(sha1, uploadFactor, downloadFactor);
      this.#contents.delete(Buffer.from(sha1, 'hex').toString('latin1'));
    }
  }
}

function cached<Found extends Numbered | undefined>(cache: Map<string, Numbered>, key: string, found: Found): Found {
  if (found === undefined) return found;
  if (cache.size === MAX_CACHED) cache.clear();
  const { number, uploadFactor, downloadFactor } = found;
  cache.set(key, { number, uploadFactor, downloadFactor });
  return found;
}

/** A row of TOTALS. */
interface Row {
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

/** The columns of the statement `totals`. */
type StoredRow = readonly [baselines: Uint8Array, changed: number | null, ...numbers: number[]];
const NO_ROW: StoredRow = [new Uint8Array(0), null, 0, 0, 0, 0, 0, 0, 0];

function rowOf(stored: StoredRow): Row {
  return {
    baselines: unpackBaselines(stored[0]),
    changed: stored[1],
    uploaded: stored[2],
    downloaded: stored[3],
    creditedUpload: stored[4],
    creditedDownload: stored[5],
    seedingSeconds: stored[6],
    completions: stored[7],
    seededUntil: stored[8],
  };
}

type Statements = ReturnType<typeof prepare>;

function prepare(db: DatabaseSync) {
  const sql = (text: string) => prepareWithBigInts(db, text);
  const numbered = 'number, upload_factor AS uploadFactor, download_factor AS downloadFactor';
  const nextNumber = (table: string) => `(SELECT ifnull(max(number), 0) + 1 FROM ${table})`;
  const totals = db.prepare(
    `SELECT baselines, changed, uploaded, downloaded, credited_upload, credited_download, seeding_seconds, completions, seeded_until
     FROM TOTALS WHERE key = ? << 32 | ?`,
  );
  totals.setReturnArrays(true);
  return {
    totals,
    user: db.prepare(`SELECT ${numbered} FROM USERS WHERE id = ?`),
    content: db.prepare(`SELECT ${numbered} FROM SITE_CONTENTS WHERE sha1 = ?`),
    saveTotals: sql('INSERT OR REPLACE INTO TOTALS VALUES (? << 32 | ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)'),
    count: sql('UPDATE SITE SET operations = operations + ?'),
    saveSite: sql(
      `INSERT INTO SITE VALUES (1, ?1, ?2, ?3, ?4, ?5, ?6, 0) ON CONFLICT DO UPDATE
       SET (is_private, upload_factor, download_factor, peers_per_content, client_prefixes) = (?1, ?2, ?3, ?4, ?5)`,
    ),
    saveUser: sql(
      `INSERT INTO USERS VALUES (?1, ${nextNumber('USERS')}, ?2, ?3, ?4, ?5, ?6, ?7, ?8) ON CONFLICT (id) DO UPDATE
       SET (key_hash, expires_at, is_enabled, may_leech, upload_factor, download_factor, peers_per_content)
         = (?2, ?3, ?4, ?5, ?6, ?7, ?8)`,
    ),
    removeUser: sql('DELETE FROM USERS WHERE id = ?'),
    removeTotals: sql(`DELETE FROM TOTALS WHERE ${OF_USER}`),
    saveContent: sql(
      `INSERT INTO SITE_CONTENTS VALUES (?1, ${nextNumber('SITE_CONTENTS')}, ?2, ?3) ON CONFLICT (sha1) DO UPDATE
       SET (upload_factor, download_factor) = (?2, ?3)`,
    ),
  };
}
