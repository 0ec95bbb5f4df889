import {
  isOfClientAt,
  KIND,
  KIND_DEPARTURE,
  KIND_REPORT,
  type LoggedChange,
  readChange,
} from '../../base/log/private-operations.ts';
import { readClientKey, readReport, textOfHex } from '../../base/log/reports.ts';
import { NEW_SITE, type Site, type User } from '../../base/user-records.ts';
import { DIGEST_SEED, mix, StateHash } from '../../swarms/state-hash.ts';
import type { ContentAdmission } from '../content-admission.ts';
import { PresentClients } from './present-clients.ts';
import { type ContentNotes, SiteContents } from './site-contents.ts';

/**
 * The part of a private tracker that the serve thread needs in order to admit requests. Totals are only in the tables.
 */
export class PrivateState {
  /** Hash of the site, its users and its contents. It is zero in a cluster that has none. */
  readonly hash = new StateHash();
  readonly clients = new PresentClients();
  readonly contents: SiteContents;
  /** Called when the site has changed or was loaded. */
  onSite: () => void = () => {};
  /** True if this instance must never serve as an open tracker, whatever the log says. */
  isRequired = false;
  #site = NEW_SITE;
  readonly #byId = new Map<string, User>();
  readonly #byKeyHash = new Map<string, User>();

  constructor(admission: ContentAdmission) {
    this.contents = new SiteContents(admission);
  }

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

  /** Applies the operation PRIVATE at `at`. @param now seconds of cluster time @throws {BatchError} */
  apply(batch: Uint8Array, at: number, now: number): void {
    const kind = batch[at + KIND];
    if (kind === KIND_REPORT) {
      const report = readReport(batch, at);
      if (this.#byId.has(report.user)) this.clients.note(report);
    } else if (kind === KIND_DEPARTURE) {
      this.clients.depart(readClientKey(batch, at), now);
    } else if (!isOfClientAt(batch, at)) {
      this.#change(readChange(batch, at));
    }
  }

  clear(): void {
    this.#site = NEW_SITE;
    this.#byId.clear();
    this.#byKeyHash.clear();
    this.clients.clear();
    this.contents.clear();
    this.hash.clear();
  }

  #change({ site, removeUsers, users, contents }: LoggedChange): void {
    this.setSite(site);
    this.clients.forget(removeUsers);
    for (const id of removeUsers) this.#remove(id);
    for (const user of users) this.putUser(user);
    for (const content of contents) {
      this.putContent(content);
      this.contents.putFactors(content);
    }
  }

  // Only `apply` and the loading of the tables may call these three.

  putContent({ sha1, secondHash, removalReason }: ContentNotes): void {
    const toggle = (sign: 1 | -1) => {
      const notes = this.contents.get(textOfHex(sha1));
      if (notes !== undefined) this.hash.toggle(digest([sha1, notes.secondHash, notes.removalReason]), sign);
    };
    toggle(-1);
    this.contents.put({ sha1, secondHash, removalReason });
    toggle(1);
  }

  setSite(site: Site): void {
    this.hash.toggle(digestOfSite(this.#site), -1);
    this.#site = Object.fromEntries(Object.keys(NEW_SITE).map((name) => [name, site[name as keyof Site]])) as never;
    this.hash.toggle(digestOfSite(this.#site), 1);
    this.onSite();
  }

  putUser(user: User): void {
    this.#remove(user.id);
    this.#byId.set(user.id, user);
    if (user.keyHash !== null) this.#byKeyHash.set(user.keyHash, user);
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

// Members compare these digests during an upgrade, so they must not change.
function digestOfSite(site: Site): number {
  const { isPrivate, uploadFactor, downloadFactor, peersPerContent, clientPrefixes } = site;
  const { maxDownloads, deniedClientPrefixes } = site;
  const more = maxDownloads > 0 || deniedClientPrefixes.length > 0 ? ['', maxDownloads, ...deniedClientPrefixes] : [];
  return digest([isPrivate, uploadFactor, downloadFactor, peersPerContent, ...clientPrefixes, ...more]);
}

function digestOfUser(user: User): number {
  const { id, keyHash, expiresAt, isEnabled, mayLeech, uploadFactor, downloadFactor, peersPerContent } = user;
  const more = user.maxDownloads === null ? [] : [user.maxDownloads];
  return digest([id, keyHash, expiresAt, isEnabled, mayLeech, uploadFactor, downloadFactor, peersPerContent, ...more]);
}

function digest(values: readonly unknown[]): number {
  const text = values.join('\n');
  let result = DIGEST_SEED;
  for (let at = 0; at < text.length; at++) result = mix(result, text.charCodeAt(at));
  return result;
}
