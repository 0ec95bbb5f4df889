import type { DatabaseSync } from 'node:sqlite';
import type { LoggedContent } from '../../base/log/private-operations.ts';
import { hexOfText, textOfHex } from '../../base/log/reports.ts';
import type { Factors, Site, User } from '../../base/user-records.ts';
import { prepareWithBigInts } from '../sql/statement.ts';
import { OF_USER } from './private-tables.ts';

/** Users and contents to keep in memory, of each. */
const MAX_CACHED = 1 << 18;

/** A row of USERS or SITE_CONTENTS. */
export interface Numbered extends Factors {
  readonly number: number;
}

/** Reads and writes the rows of SITE, USERS and SITE_CONTENTS. Make a new one when a snapshot has replaced them. */
export class SiteRows {
  readonly #sql: ReturnType<typeof prepare>;
  /** By `Report.user` and `Report.content`. */
  readonly #users = new Map<string, Numbered>();
  readonly #contents = new Map<string, Numbered>();

  constructor(db: DatabaseSync) {
    this.#sql = prepare(db);
  }

  user(id: string): Numbered | undefined {
    return this.#users.get(id) ?? cached(this.#users, id, this.#sql.user.get(id) as Numbered | undefined);
  }

  /** Numbers a content that is new. */
  content(content: string): Numbered {
    const known = this.#contents.get(content);
    if (known !== undefined) return known;
    const sha1 = hexOfText(content);
    const { content: select, saveContent } = this.#sql;
    const stored = select.get(sha1);
    if (stored === undefined) saveContent.run(sha1, 1, 1, null, null);
    return cached(this.#contents, content, (stored ?? select.get(sha1)) as unknown as Numbered);
  }

  /** Returns undefined for a content that is new. */
  numberOf(content: string): number | undefined {
    return this.#sql.content.get(hexOfText(content))?.number as number | undefined;
  }

  saveOperations(operations: number): void {
    this.#sql.saveOperations.run(operations);
  }

  saveSite(site: Site, feedId: string): void {
    const { isPrivate, uploadFactor, downloadFactor, peersPerContent, clientPrefixes } = site;
    const rules = [peersPerContent, JSON.stringify(clientPrefixes), JSON.stringify(site.deniedClientPrefixes)];
    this.#sql.saveSite.run(Number(isPrivate), uploadFactor, downloadFactor, ...rules, site.maxDownloads, feedId);
  }

  saveUser(user: User): void {
    const { id, keyHash, expiresAt, isEnabled, mayLeech, uploadFactor, downloadFactor, peersPerContent } = user;
    const rights = [Number(isEnabled), Number(mayLeech)];
    const limits = [peersPerContent, user.maxDownloads];
    this.#sql.saveUser.run(id, keyHash, expiresAt, ...rights, uploadFactor, downloadFactor, ...limits);
    this.#users.delete(id);
  }

  /** @param position of the removal in the feed of clients, if it has one */
  removeUser(id: string, position: number | undefined): void {
    const user = this.user(id);
    if (user === undefined) return;
    this.#sql.removePresent.run(user.number);
    if (position !== undefined) this.#sql.noteRemoval.run(position, id);
    this.#sql.removeTotals.run(user.number);
    this.#sql.removeUser.run(id);
    this.#users.delete(id);
  }

  saveContent({ sha1, uploadFactor, downloadFactor, secondHash, removalReason }: LoggedContent): void {
    this.#sql.saveContent.run(sha1, uploadFactor, downloadFactor, secondHash, removalReason);
    this.#contents.delete(textOfHex(sha1));
  }
}

function cached<Found extends Numbered | undefined>(cache: Map<string, Numbered>, key: string, found: Found): Found {
  if (found === undefined) return found;
  if (cache.size === MAX_CACHED) cache.clear();
  const { number, uploadFactor, downloadFactor } = found;
  cache.set(key, { number, uploadFactor, downloadFactor });
  return found;
}

function prepare(db: DatabaseSync) {
  const sql = (text: string) => prepareWithBigInts(db, text);
  const numbered = 'number, upload_factor AS uploadFactor, download_factor AS downloadFactor';
  const nextNumber = (table: string) => `(SELECT ifnull(max(number), 0) + 1 FROM ${table})`;
  const factors = 'upload_factor, download_factor';
  const ofSite = `is_private, ${factors}, peers_per_content, client_prefixes, denied_client_prefixes, max_downloads`;
  const ofUser = `key_hash, expires_at, is_enabled, may_leech, ${factors}, peers_per_content, max_downloads`;
  const ofContent = `${factors}, second_hash, removal_reason`;
  return {
    user: db.prepare(`SELECT ${numbered} FROM USERS WHERE id = ?`),
    content: db.prepare(`SELECT ${numbered} FROM SITE_CONTENTS WHERE sha1 = ?`),
    saveOperations: sql('UPDATE SITE SET operations = ?'),
    saveSite: sql(
      `INSERT INTO SITE (only, ${ofSite}, feed_id, operations) VALUES (1, ?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, 0)
       ON CONFLICT DO UPDATE SET (${ofSite}) = (?1, ?2, ?3, ?4, ?5, ?6, ?7)`,
    ),
    saveUser: sql(
      `INSERT INTO USERS (id, number, ${ofUser}) VALUES (?1, ${nextNumber('USERS')}, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9)
       ON CONFLICT (id) DO UPDATE SET (${ofUser}) = (?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9)`,
    ),
    removeUser: sql('DELETE FROM USERS WHERE id = ?'),
    removeTotals: sql(`DELETE FROM TOTALS WHERE ${OF_USER}`),
    saveContent: sql(
      `INSERT INTO SITE_CONTENTS (sha1, number, ${ofContent}) VALUES (?1, ${nextNumber('SITE_CONTENTS')}, ?2, ?3, ?4, ?5)
       ON CONFLICT (sha1) DO UPDATE SET (${ofContent}) = (?2, ?3, ?4, ?5)`,
    ),
    removePresent: sql(
      `DELETE FROM PRESENT WHERE place IN (SELECT (key & 0xffffffff) << 32 | ?1 FROM TOTALS WHERE ${OF_USER})`,
    ),
    noteRemoval: sql('INSERT OR REPLACE INTO REMOVED_USERS VALUES (?, ?)'),
  };
}
