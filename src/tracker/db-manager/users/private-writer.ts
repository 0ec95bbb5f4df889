import type { DatabaseSync } from 'node:sqlite';
import { isOfLevel3 } from '../../base/log/old-operations.ts';
import {
  isOfClientAt,
  KIND,
  KIND_DEPARTURE,
  type LoggedChange,
  readChange,
} from '../../base/log/private-operations.ts';
import { type ClientKey, type Report, readClientKey, readReport, textOfHex } from '../../base/log/reports.ts';
import { CORRECTABLE } from '../../base/user-records.ts';
import { type Baseline, IS_HYBRID, isListed, unlist } from '../../state/users/baseline.ts';
import { credit } from './counting/credit.ts';
import { adoptBaselines } from './level-3/adopt.ts';
import { creditAtLevel3 } from './level-3/credit.ts';
import { createPrivateTables, hasPrivateTables, readSite, type SiteRow } from './private-tables.ts';
import { type Numbered, SiteRows } from './site-rows.ts';
import { type TotalsRow, TotalsRows } from './totals-rows.ts';

/** Reports and departures to sort and apply together. */
const MAX_GATHERED = 1 << 16;
/** From this many reports in a transaction on, the page cache grows. They change the index of the feed in no order. */
const MANY_REPORTS = 1_000;
const BUSY_CACHE_KIB = 32 << 10;

interface Tables {
  readonly site: SiteRows;
  readonly totals: TotalsRows;
  /** `SITE.operations` as this writer left it. Any other value means that a snapshot has replaced the tables. */
  operations: number;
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
  #tables: Tables | undefined;
  /**
   * The first `#count` entries describe the operations that are gathered. The arrays are reused, since an idle thread would keep large
   * garbage for a long time.
   */
  readonly #batches: Uint8Array[] = [];
  readonly #offsets: number[] = [];
  readonly #users: (Numbered | undefined)[] = [];
  readonly #contents: Numbered[] = [];
  #count = 0;

  constructor(db: DatabaseSync) {
    this.#db = db;
  }

  /** Takes the operation at `at`. @throws {BatchError} */
  add(batch: Uint8Array, at: number): void {
    if (isOfClientAt(batch, at)) {
      this.#batches[this.#count] = batch;
      this.#offsets[this.#count] = at;
      if (++this.#count === MAX_GATHERED) this.finish();
    } else {
      this.finish();
      this.#change(readChange(batch, at), batch[at + KIND]);
    }
  }

  /** Writes the reports that are gathered. Call this before the commit. @throws {BatchError} */
  finish(): void {
    const [batches, offsets, users, contents, count] = [
      this.#batches,
      this.#offsets,
      this.#users,
      this.#contents,
      this.#count,
    ];
    this.#count = 0;
    if (count === 0 || !hasPrivateTables(this.#db)) return;
    if (count >= MANY_REPORTS) this.#enlargeCache();
    const site = readSite(this.#db);
    const tables = this.#open(site.operations);
    // Sorts by the number of the user, and then by the position among the reports.
    const order = new Float64Array(count);
    for (let at = 0; at < count; at++) {
      const { user, content } = readClientKey(batches[at], offsets[at]);
      contents[at] = tables.site.content(content);
      users[at] = tables.site.user(user);
      order[at] = (users[at]?.number ?? 0) * MAX_GATHERED + at;
    }
    order.sort();
    const rows = new Map<number, TotalsRow>();
    for (let i = 0; i < order.length; i++) {
      const at = order[i] % MAX_GATHERED;
      const user = users[at];
      // The user was removed while this report was on its way.
      if (user === undefined) continue;
      const content = contents[at];
      const row = rows.get(content.number) ?? tables.totals.read(user.number, content.number);
      const batch = batches[at];
      const position = site.operations + at + 1;
      const isReport = batch[offsets[at] + KIND] !== KIND_DEPARTURE;
      if (isReport || depart(row, readClientKey(batch, offsets[at]), position)) rows.set(content.number, row);
      if (isReport) {
        const report = readReport(batch, offsets[at]);
        const second = isFirstBySecondHash(row, report) ? tables.site.numberOf(report.secondHash) : undefined;
        addReport(row, report, position, site, content, user);
        if (second !== undefined) {
          const other = rows.get(second) ?? tables.totals.read(user.number, second);
          if (forgetClient(other.baselines, report)) rows.set(second, other);
        }
      }
      if (i + 1 < order.length && users[order[i + 1] % MAX_GATHERED]?.number === user.number) continue;
      for (const [number, each] of rows) tables.totals.write(user.number, number, each);
      rows.clear();
    }
    tables.operations += count;
    tables.site.saveOperations(tables.operations);
  }

  #open(operations: number): Tables {
    const db = this.#db;
    if (this.#tables?.operations !== operations) {
      this.#tables = { site: new SiteRows(db), totals: new TotalsRows(db), operations };
    }
    return this.#tables;
  }

  #enlargeCache(): void {
    // A negative size is in KiB.
    const { cache_size: size } = this.#db.prepare('PRAGMA cache_size').get() as { cache_size: number };
    if (-size < BUSY_CACHE_KIB) this.#db.exec(`PRAGMA cache_size = -${BUSY_CACHE_KIB}`);
  }

  #change({ site, removeUsers, users, contents, totals, feedId }: LoggedChange, kind: number): void {
    createPrivateTables(this.#db);
    const tables = this.#open(readSite(this.#db).operations);
    tables.site.saveSite(site, feedId);
    tables.operations++;
    // Each entry of a feed has its own position.
    for (const id of removeUsers) tables.site.removeUser(id, isOfLevel3(kind) ? undefined : ++tables.operations);
    for (const user of users) tables.site.saveUser(user);
    for (const content of contents) tables.site.saveContent(content);
    for (const { user: id, sha1, ...values } of totals) {
      const user = tables.site.user(id);
      if (user === undefined) continue;
      const content = tables.site.content(textOfHex(sha1));
      const row = tables.totals.read(user.number, content.number);
      for (const name of CORRECTABLE) row[name] = values[name] ?? row[name];
      setChanged(row, ++tables.operations);
      tables.totals.write(user.number, content.number, row);
    }
    tables.site.saveOperations(tables.operations);
  }
}

function addReport(
  row: TotalsRow,
  report: Report,
  position: number,
  site: SiteRow,
  content: Numbered,
  user: Numbered,
): void {
  const isLevel3 = report.peerId === '';
  const earned = isLevel3 ? creditAtLevel3(row.baselines, report) : credit(row.baselines, report, site.gap);
  const { uploaded, downloaded, completions, implausibleUpload, implausibleDownload } = earned;
  // While several clients of a user seed the same content, the time counts once.
  const seconds = Math.max(0, report.time - Math.max(earned.seedingSince, row.seededUntil)) + earned.outageSeconds;
  if (seconds > 0) row.seededUntil = report.time;
  const uploadFactor = site.uploadFactor * content.uploadFactor * user.uploadFactor * row.uploadFactor;
  const downloadFactor = site.downloadFactor * content.downloadFactor * user.downloadFactor * row.downloadFactor;
  row.uploaded = sum(row.uploaded, uploaded);
  row.downloaded = sum(row.downloaded, downloaded);
  row.creditedUpload = sum(row.creditedUpload, uploaded * uploadFactor);
  row.creditedDownload = sum(row.creditedDownload, downloaded * downloadFactor);
  row.implausibleUpload = sum(row.implausibleUpload, implausibleUpload);
  row.implausibleDownload = sum(row.implausibleDownload, implausibleDownload);
  row.seedingSeconds = sum(row.seedingSeconds, seconds);
  row.completions = sum(row.completions, completions);
  if (uploaded + downloaded + seconds + completions + implausibleUpload + implausibleDownload > 0)
    setChanged(row, position);
  else if (!isLevel3) row.touched = position;
}

/** The baseline stays, so a client that returns loses nothing. @returns true if the client was listed */
function depart(row: TotalsRow, { client }: ClientKey, position: number): boolean {
  const baseline = row.baselines.find((each) => each.client === client && isListed(each));
  if (baseline === undefined) return false;
  unlist(baseline);
  row.touched = position;
  return true;
}

function isFirstBySecondHash({ baselines }: TotalsRow, { secondHash, client }: Report): boolean {
  return secondHash !== '' && !baselines.some((each) => each.client === client && each.flags & IS_HYBRID);
}

/**
 * Removes the baseline that a client has under its second hash. If its totals returned to that hash, the old baseline would credit
 * everything since then again. One that is listed stays, since the feed needs a departure for it. @returns true if one was removed
 */
function forgetClient(baselines: Baseline[], report: Report): boolean {
  const at = baselines.findIndex((each) => each.peerId === report.peerId && !isListed(each));
  if (at < 0) return adoptBaselines(baselines, report) !== undefined;
  baselines.splice(at, 1);
  return true;
}

function setChanged(row: TotalsRow, position: number): void {
  row.changed = position;
  row.touched = null;
}

/** Totals stop at the highest number that JSON carries exactly. */
function sum(total: number, more: number): number {
  return Math.min(total + more, Number.MAX_SAFE_INTEGER);
}
