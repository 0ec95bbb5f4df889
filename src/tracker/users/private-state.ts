import type { DatabaseSync } from 'node:sqlite';
import { DIGEST_SEED, mix, StateHash } from '../swarms/state-hash.ts';
import { isPresent, unpackBaselines } from './baselines.ts';
import { PresentClients } from './present-clients.ts';
import { isReport, readChange, readReport } from './private-operations.ts';
import { hasPrivateTables, OF_USER, readSite, TOTALS_WITH_SHA1, userOf } from './private-tables.ts';
import { NEW_SITE, type Site, type User } from './records.ts';

/** The part of a private tracker that the serve thread needs in order to admit requests. Totals are only in the tables. */
export class PrivateState {
  /** Hash of the site and its users. It is zero in a cluster that has neither. */
  readonly hash = new StateHash();
  /** Has only users with a limit. */
  readonly clients = new PresentClients();
  /** Called when the site has changed or was loaded. */
  onSite: () => void = () => {};
  /** True if this instance must never serve as an open tracker, whatever the log says. */
  isRequired = false;
  #site = NEW_SITE;
  readonly #byId = new Map<string, User>();
  readonly #byKeyHash = new Map<string, User>();
  /** Whether a user has had a limit of their own. Without any limit, reports need not be read. */
  #hasUserLimits = false;

  /** Whether requests need a passkey at this instance. */
  get isPrivate(): boolean {
    return this.#site.isPrivate || this.isRequired;
  }

  /** True while this instance must be private and its cluster is not. It then neither answers nor forwards. */
  get isWaiting(): boolean {
    return this.isRequired && !this.#site.isPrivate;
  }

  get site(): Site {
    return this.#site;
  }

  get size(): number {
    return this.#byId.size;
  }

  user(id: string): User | undefined {
    return this.#byId.get(id);
  }

  ownerOf(keyHash: string): User | undefined {
    return this.#byKeyHash.get(keyHash);
  }

  /** Returns how many clients the user may have in a content; 0 for any number. */
  limitOf(user: User): number {
    return user.peersPerContent ?? this.#site.peersPerContent;
  }

  /** Applies the operation PRIVATE at `at`. @throws {BatchError} */
  apply(batch: Uint8Array, at: number): void {
    if (isReport(batch, at)) {
      if (!this.#hasLimits) return;
      const report = readReport(batch, at);
      const user = this.#byId.get(report.user);
      if (user !== undefined && this.limitOf(user) > 0) this.clients.note(report);
      return;
    }
    const { site, removeUsers, users } = readChange(batch, at);
    this.#setSite(site);
    for (const id of removeUsers) {
      this.#remove(id);
      this.clients.forget(id);
    }
    for (const user of users) this.#put(user);
  }

  /** Fills an empty state from the tables, with a pause after each page of rows. @param now seconds of cluster time */
  *load(db: DatabaseSync, now: number): Generator<void, void> {
    this.#setSite(readSite(db));
    if (!hasPrivateTables(db)) return;
    let rows = 0;
    const totals = db.prepare(`SELECT sha1, baselines FROM ${TOTALS_WITH_SHA1} WHERE ${OF_USER}`);
    for (const row of db.prepare('SELECT * FROM USERS').iterate()) {
      const user = userOf(row);
      this.#put(user);
      if (++rows % PAGE_ROWS === 0) yield;
      if (this.limitOf(user) === 0) continue;
      for (const { sha1, baselines } of totals.iterate(row.number)) {
        const present = unpackBaselines(baselines as Uint8Array).filter((baseline) => isPresent(baseline, now));
        if (present.length > 0)
          this.clients.load(user.id, Buffer.from(sha1 as string, 'hex').toString('latin1'), present);
        if (++rows % PAGE_ROWS === 0) yield;
      }
    }
  }

  clear(): void {
    this.#site = NEW_SITE;
    this.#byId.clear();
    this.#byKeyHash.clear();
    this.#hasUserLimits = false;
    this.clients.clear();
    this.hash.clear();
  }

  get #hasLimits(): boolean {
    return this.#site.peersPerContent > 0 || this.#hasUserLimits;
  }

  #setSite({ isPrivate, uploadFactor, downloadFactor, peersPerContent, clientPrefixes }: Site): void {
    this.hash.toggle(digestOfSite(this.#site), -1);
    this.#site = { isPrivate, uploadFactor, downloadFactor, peersPerContent, clientPrefixes };
    this.hash.toggle(digestOfSite(this.#site), 1);
    this.onSite();
  }

  #put(user: User): void {
    this.#remove(user.id);
    this.#byId.set(user.id, user);
    if (user.keyHash !== null) this.#byKeyHash.set(user.keyHash, user);
    if (user.peersPerContent) this.#hasUserLimits = true;
    this.hash.toggle(digestOfUser(user), 1);
  }

  #remove(id: string): void {
    const user = this.#byId.get(id);
    if (user === undefined) return;
    this.#byId.delete(id);
    // The same change may have given the key to another user.
    if (user.keyHash !== null && this.#byKeyHash.get(user.keyHash) === user) this.#byKeyHash.delete(user.keyHash);
    this.hash.toggle(digestOfUser(user), -1);
  }
}

/** About ten milliseconds of loading. */
const PAGE_ROWS = 2_048;

function digestOfSite(site: Site): number {
  return digest([site.isPrivate, site.uploadFactor, site.downloadFactor, site.peersPerContent, ...site.clientPrefixes]);
}

function digestOfUser(user: User): number {
  const { id, keyHash, expiresAt, isEnabled, mayLeech, uploadFactor, downloadFactor, peersPerContent } = user;
  return digest([id, keyHash, expiresAt, isEnabled, mayLeech, uploadFactor, downloadFactor, peersPerContent]);
}

function digest(values: readonly unknown[]): number {
  const text = values.join('\n');
  let result = DIGEST_SEED;
  for (let at = 0; at < text.length; at++) result = mix(result, text.charCodeAt(at));
  return result;
}
