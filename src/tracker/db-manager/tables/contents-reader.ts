import type { DatabaseSync, StatementSync } from 'node:sqlite';
import { closeQuietly, storageError } from '../../../runtime/files/sqlite-file.ts';
import type { AdmissionPage, AdmissionQuery } from '../../base/admission.ts';
import type { Content } from '../../base/content.ts';
import type { ContentDetail, ContentsPage, ContentsQuery, PeersQuery } from '../../base/content-queries.ts';
import { ADMISSION_NAMES } from '../../base/log/operations.ts';
import { readSite } from '../users/private-tables.ts';
import { Candidates, type Selection } from './candidates.ts';
import { ContentsByName, TooManyMatchesError } from './contents-by-name.ts';
import { TABLES_FORMAT } from './schema.ts';
import { openForContents, preparePages, type ReadPage, selectContents } from './select-contents.ts';
import { readMeta } from './table-loader.ts';
import { type RowsPage, type RowsQuery, readRows, type TableName } from './table-rows.ts';
import type { IndexedBatch } from './visit-operations.ts';

/**
 * Reads the tables for the API, over a separate read-only connection. Each result is consistent and names the last log entry in
 * it (`appliedIndex`). `Content.sharedAt` is in seconds of cluster time here.
 */
export class ContentsReader {
  readonly #path: string;
  readonly #db: DatabaseSync;
  readonly #unixTimeMs: (clusterSeconds: number) => number;
  readonly #contents: ReadPage;
  readonly #byName: ContentsByName;
  readonly #candidates: Candidates;
  readonly #content: StatementSync;
  readonly #publisher: StatementSync;
  readonly #peers: StatementSync;
  readonly #listed: StatementSync;

  /**
   * @param path the tables. Their writer must have opened them before.
   * @param unixTimeMs converts seconds of cluster time to Unix time by this instance's clock
   * @throws {StorageError}
   */
  static open(path: string, unixTimeMs: (clusterSeconds: number) => number): ContentsReader {
    return new ContentsReader(path, openForContents(path), unixTimeMs);
  }

  /** Takes ownership of a connection to the tables at `path`, or to a preview of them. */
  constructor(path: string, db: DatabaseSync, unixTimeMs: (clusterSeconds: number) => number) {
    this.#path = path;
    this.#db = db;
    this.#unixTimeMs = unixTimeMs;
    this.#contents = preparePages(db);
    this.#byName = new ContentsByName(db, this.#contents);
    this.#candidates = new Candidates(db, this.#byName);
    this.#content = db.prepare(selectContents('= ?'));
    this.#publisher = db.prepare(
      `SELECT lower(hex(place)) AS publisher FROM SHARED WHERE sha1 = ? AND place IS NOT NULL`,
    );
    this.#peers = db.prepare(
      `SELECT CAST(id AS TEXT) AS id, host, port, "left", last_seen FROM CONTENTS JOIN PEER_INFO ON id = peer_id
       WHERE sha1 = ? AND peer_id > CAST(? AS INTEGER) ORDER BY peer_id LIMIT ?`,
    );
    this.#listed = db.prepare(
      `SELECT sha1, name FROM ADMISSION LEFT JOIN SWARM USING (sha1)
       WHERE list = ? AND sha1 BETWEEN ? AND ? AND sha1 <> ? ORDER BY sha1 LIMIT ?`,
    );
  }

  /** @throws {StorageError} if the file is damaged */
  isPrivate(): boolean {
    return this.atOneMoment(() => readSite(this.#db).isPrivate);
  }

  /** @throws {StorageError} if the file is damaged; {@link TooManyMatchesError} */
  contents({ after = '', limit, name }: Pick<ContentsQuery, 'after' | 'limit' | 'name'>): Omit<ContentsPage, 'total'> {
    return this.atOneMoment(() => {
      const rows =
        name === undefined
          ? (this.#contents(after, limit + 1) as Content[])
          : this.#byName.page(name, after, limit + 1).map((row) => ({ ...row, ...this.#publisher.get(row.sha1) }));
      const { page, next } = cut(rows, limit, (row) => row.sha1);
      return { contents: page, next, appliedIndex: this.#appliedIndex() };
    });
  }

  /** Returns the contents on which the answer of `contents` will depend once these batches are written. */
  candidates(query: ContentsQuery, unwritten: readonly IndexedBatch[]): Selection {
    return this.atOneMoment(() => this.#candidates.select(query, unwritten));
  }

  /** Returns those of these contents that exist. */
  contentsOf(sha1s: readonly string[]): Pick<ContentsPage, 'contents' | 'appliedIndex'> {
    return this.atOneMoment(() => {
      const contents = sha1s.map((sha1) => this.#content.get(sha1) as unknown as Content | undefined);
      return { contents: contents.filter((content) => content !== undefined), appliedIndex: this.#appliedIndex() };
    });
  }

  /** Returns undefined if the content was never announced, was forgotten since, or is denied. */
  content(sha1: string, query: PeersQuery): ContentDetail | undefined {
    return this.atOneMoment(() => {
      const content = this.#content.get(sha1) as unknown as Content | undefined;
      if (!content) return undefined;
      const peers = this.#peers.all(sha1, query.after ?? '-1', query.limit + 1) as unknown as PeerRow[];
      const { page, next } = cut(peers, query.limit, (peer) => peer.id);
      return {
        ...content,
        peers: page.map(({ host, port, left, last_seen }) => ({
          host,
          port,
          left,
          lastSeen: this.#unixTimeMs(last_seen),
        })),
        next,
        appliedIndex: this.#appliedIndex(),
      };
    });
  }

  rows(table: TableName, query: RowsQuery): RowsPage {
    return this.atOneMoment(() => readRows(this.#db, table, query));
  }

  admission({ list, sha1, after = '', limit }: AdmissionQuery): AdmissionPage {
    return this.atOneMoment(() => {
      const range = [sha1 ?? after, sha1 ?? LAST_SHA1, after];
      const rows = this.#listed.all(ADMISSION_NAMES.indexOf(list), ...range, limit + 1) as unknown as ListedRow[];
      const { page, next } = cut(rows, limit, (row) => row.sha1);
      const names = Object.fromEntries(page.flatMap((row) => (row.name ? [[row.sha1, row.name]] : [])));
      return {
        mode: ADMISSION_NAMES[readMeta(this.#db).admissionMode],
        sha1s: page.map((row) => row.sha1),
        names,
        next,
      };
    });
  }

  /** Can be called twice. */
  close(): void {
    if (this.#db.isOpen) closeQuietly(this.#db);
  }

  #appliedIndex(): bigint {
    return readMeta(this.#db).appliedIndex;
  }

  /** Reads in one transaction. @throws {StorageError} if the file is damaged */
  atOneMoment<Answer>(read: () => Answer): Answer {
    try {
      this.#db.exec('BEGIN');
      return read();
    } catch (error) {
      if (error instanceof TooManyMatchesError) throw error;
      throw storageError(this.#path, TABLES_FORMAT.what, error);
    } finally {
      if (this.#db.isTransaction) this.#db.exec('COMMIT');
    }
  }
}

const LAST_SHA1 = 'f'.repeat(40);

interface ListedRow {
  sha1: string;
  name: string | null;
}

interface PeerRow {
  id: string;
  host: string;
  port: number;
  left: number;
  last_seen: number;
}

/** Returns the first `limit` rows. `next` is the name of the last one if more rows follow. */
function cut<Row>(rows: Row[], limit: number, nameOf: (row: Row) => string): { page: Row[]; next: string | null } {
  const page = rows.slice(0, limit);
  return { page, next: rows.length > limit && page.length > 0 ? nameOf(page[page.length - 1]) : null };
}
