import type { DatabaseSync } from 'node:sqlite';
import { MACHINES_SWARM } from '../../../bittorrent/machines-swarm.ts';
import { VERSION_SWARM_END } from '../../../bittorrent/version-swarm.ts';
import { openSqliteReader } from '../../../runtime/files/sqlite-file.ts';
import { type ContentNumber, contentNumbers } from '../../base/content.ts';
import { ADMISSION_ALLOW, ADMISSION_DENY, ADMISSION_PUBLISHED } from '../../base/log/operations.ts';
import { TABLES_FORMAT } from './schema.ts';
import { readMeta } from './table-loader.ts';

/** How to compute each number of a content from its rows in SWARM and SHARED and its peers in CONTENTS. */
const VALUES: Record<ContentNumber, string> = {
  // As an INTEGER, a size above 2^53 would be an error.
  size: 'CASE WHEN size >= 0 THEN CAST(size AS REAL) END',
  seeders: 'count(*) FILTER (WHERE "left" = 0)',
  leechers: 'count(*) FILTER (WHERE "left" <> 0)',
  completed: 'completed',
  // Seconds of cluster time. Each instance converts them by its own clock.
  sharedAt: 'shared_at',
};

/** The condition that the admission lists permit the content with this sha1. */
function isAdmitted(sha1: string): string {
  const isListed = (list: number) =>
    `EXISTS (SELECT 1 FROM ADMISSION WHERE list = ${list} AND ADMISSION.sha1 = ${sha1})`;
  return `CASE (SELECT admission_mode FROM META)
    WHEN ${ADMISSION_ALLOW} THEN (${isListed(ADMISSION_ALLOW)} OR ${isListed(ADMISSION_PUBLISHED)})
      AND NOT ${isListed(ADMISSION_DENY)}
    WHEN ${ADMISSION_DENY} THEN NOT ${isListed(ADMISSION_DENY)}
    ELSE 1 END`;
}

/** The contents on a list. CROSS JOIN makes SQLite look up these in SWARM, instead of all of SWARM in the list. */
function listed(list: number): string {
  return `(SELECT sha1 FROM ADMISSION WHERE list = ${list}) CROSS JOIN SWARM USING (sha1)`;
}

/**
 * Selects each `Content` whose sha1 meets the condition, in the order of the sha1. Leaves out those that the admission lists do not
 * permit.
 */
export function selectContents(condition: string, from = 'SWARM'): string {
  const numbers = contentNumbers.map((name) => `${VALUES[name]} AS ${name}`);
  return `SELECT sha1, nullif(name, '') AS name, ${numbers.join(', ')}
    FROM ${from} LEFT JOIN SHARED USING (sha1) LEFT JOIN CONTENTS USING (sha1)
    WHERE sha1 ${condition} AND ${isAdmitted('SWARM.sha1')} GROUP BY sha1 ORDER BY sha1`;
}

/** Reads a page of the list: at most `limit` contents after the sha1 `after`. With `name`, only those that have it. */
export type ReadPage = (after: string, limit: number, name?: string) => unknown[];

/**
 * Prepares to read the list, which leaves out a content while a newer one from the same place has seeders.
 * @param asArrays whether to return each content as an array of its fields
 */
export function preparePages(db: DatabaseSync, asArrays = false): ReadPage {
  const newestVersion = db.prepare(NEWEST_VERSION);
  // Anybody can fill places with contents that have many leechers, so look for the seeders of a place only once per page.
  const known = new Map<string, number>();
  db.function('newest_version', (place) => {
    const key = Buffer.from(place as Uint8Array).toString('latin1');
    let newest = known.get(key);
    if (newest === undefined) {
      newest = (newestVersion.get(place) as { published_at: number } | undefined)?.published_at ?? 0;
      if (known.size === KNOWN_PLACES) known.clear();
      known.set(key, newest);
    }
    return newest;
  });
  const prepare = (from: string, condition = '') => {
    const page = db.prepare(`${selectContents(`> ? ${condition} AND ${HAS_CONTENT} AND ${IS_NEWEST}`, from)} LIMIT ?`);
    page.setReturnArrays(asArrays);
    return page;
  };
  const all = prepare('SWARM');
  const named = prepare('SWARM', 'AND SWARM.name = ?');
  const allowed = [ADMISSION_ALLOW, ADMISSION_PUBLISHED].map((list) => prepare(listed(list)));
  const sha1Of = (row: object): string => Reflect.get(row, asArrays ? 0 : 'sha1');
  return (after, limit, name) => {
    known.clear();
    if (name !== undefined) return named.all(after, name, limit);
    if (readMeta(db).admissionMode !== ADMISSION_ALLOW) return all.all(after, limit);
    const rows = new Map(allowed.flatMap((each) => each.all(after, limit)).map((row) => [sha1Of(row), row]));
    const first = [...rows.keys()].sort().slice(0, limit);
    return first.map((sha1) => rows.get(sha1));
  };
}

/** Our peers also meet in swarms that have no content. */
const HAS_CONTENT = `sha1 <> '${MACHINES_SWARM}' AND substr(sha1, -${VERSION_SWARM_END.length}) <> '${VERSION_SWARM_END}'`;

/** Versions from one place to look at. The limit keeps a place with very many contents from slowing down the list. */
const VERSIONS = 100;
const KNOWN_PLACES = 10_000;

/** When the newest version with seeders was published in a place. */
const NEWEST_VERSION = `SELECT published_at FROM (
    SELECT sha1, published_at FROM SHARED WHERE place = ? ORDER BY published_at DESC LIMIT ${VERSIONS}
  ) AS version
  WHERE EXISTS (SELECT 1 FROM CONTENTS WHERE CONTENTS.sha1 = version.sha1 AND "left" = 0)
    AND ${isAdmitted('version.sha1')} LIMIT 1`;

const IS_NEWEST = `(SHARED.place IS NULL OR SHARED.is_disputed OR SHARED.published_at >= newest_version(SHARED.place))`;

/** Opens the tables for these statements. @throws {StorageError} */
export function openForContents(path: string): DatabaseSync {
  return openSqliteReader(path, TABLES_FORMAT);
}
