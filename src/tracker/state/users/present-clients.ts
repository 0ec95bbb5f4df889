import { EVENT_STOPPED } from '../../../bittorrent/bep15.ts';
import type { ClientKey, Report } from '../../base/log/reports.ts';
import { type Baseline, IS_HYBRID, MAX_BASELINES } from './baseline.ts';
import { ClientTable, MAX_CLIENTS } from './client-table.ts';
import { namesOneTorrent } from './peer-ids.ts';
import type { SiteContents } from './site-contents.ts';

/** The tables list this client, or will once the log is applied. Only a `stopped` or a departure in the log ends that. */
const IS_LISTED = 1;
/** It counts among the downloads of its user. */
const IS_LEECHER = 2;
/** It has used a second hash. */
const HAS_SECOND_HASH = 4;
/** This record has only the addresses of a client in the swarm of its second hash. */
const IS_SECOND = 8;

/** Records of one user. A hybrid torrent takes two. */
export const MAX_CLIENTS_OF_USER = 500_000;
/** How long after a client has left it is still known which of its two hashes has the totals. */
const KEEP_HYBRID_SECONDS = 86_400;
/** `overdue` visits all records within this many calls, and at least MIN_VISITS in each. */
const TURNS_OF_A_PASS = 40;
const MIN_VISITS = 4_096;
const NONE: readonly never[] = [];

/** Where a client is in one swarm. */
export interface SwarmAddress {
  readonly infoHash: string;
  /** Compact. */
  readonly address: string;
}

/** What the master must log when a client leaves without `stopped`, or moves. */
export interface Leaving {
  /** Undefined if the client stays present. */
  readonly client: ClientKey | undefined;
  /** To take out of the swarms. */
  readonly places: readonly SwarmAddress[];
}

/**
 * The present clients in the memory of every instance. The master uses them for the limits of users, and to find earlier addresses and
 * silent clients. Its decisions reach the tables through the log, so this is no part of the state hash.
 */
export class PresentClients {
  /** An open tracker has none. */
  #table: ClientTable | undefined;
  readonly #numbers = new Map<string, number>();
  /** By the number of the user. */
  #ids = [''];
  #downloads = [0];
  #records = [0];
  #visited = 0;

  /** Returns true if the client is new, and there is only room for the reports that may be on their way. */
  isFullFor(report: Report): boolean {
    return this.#clients.size > MAX_CLIENTS - (1 << 15) && this.#isNew(report);
  }

  recordsOf(user: string): number {
    return this.#records[this.#numberOf(user)];
  }

  /** Returns false if the client is new, and its user has their share of the memory already. */
  hasRoomFor(report: Report): boolean {
    return this.recordsOf(report.user) < MAX_CLIENTS_OF_USER || !this.#isNew(report);
  }

  has(report: Report): boolean {
    const record = this.#find(report.content, report);
    return record !== 0 && this.#isPresent(record, report.time);
  }

  /** Returns the content under which a user's client is known, if its peer ID names one torrent. */
  contentOf({ user, client, peerId }: Report): string | undefined {
    if (!namesOneTorrent(peerId)) return undefined;
    const record = this.#clients.indexed(this.#numberOf(user), client);
    return record === 0 ? undefined : this.#clients.infoHashOf(record);
  }

  /** Returns how many other clients of the user are present in the content, or 0 if this one is present itself. */
  othersBeside(report: Report): number {
    const present = this.#presentIn(report);
    return present.some((record) => this.#isSameOrReplaced(record, report)) ? 0 : present.length;
  }

  /** Returns how many other clients of the user are downloading, or 0 if this one is downloading already. */
  downloadsBeside(report: Report): number {
    const isDownloading = this.#presentIn(report).some(
      (record) => this.#clients.flagsOf(record) & IS_LEECHER && this.#isSameOrReplaced(record, report),
    );
    return isDownloading ? 0 : this.#downloads[this.#numberOf(report.user)];
  }

  /** Returns what a report makes obsolete: earlier addresses of its client, and a client that had its address before a crash. */
  displacedBy(report: Report): readonly Leaving[] {
    const table = this.#clients;
    const { address, client, secondHash } = report;
    const infoHash = secondHash || report.content;
    const hasStopped = report.event === EVENT_STOPPED;
    const records = table.ofPair(infoHash, this.#numberOf(report.user));
    const own = this.#among(records, client);
    if (own !== 0 && records.length === 1 && !hasStopped && table.hasAddress(own, address)) return NONE;

    const leaving: Leaving[] = [];
    const isReported = (place: SwarmAddress) => place.infoHash === infoHash && place.address === address;
    for (const record of records) {
      const places = this.#placesOf(record).filter((place) => !isReported(place));
      if (record === own) {
        const earlier = places.filter((place) => hasStopped || place.address.length === address.length);
        leaving.push({ client: undefined, places: earlier });
      } else if (!hasStopped && this.#isPresent(record, report.time) && this.#isSameOrReplaced(record, report)) {
        leaving.push({ client: this.#keyOf(record), places });
      }
    }
    const present = own === 0 && !hasStopped ? this.#presentIn(report) : NONE;
    if (present.length >= MAX_BASELINES) {
      const oldest = present.reduceRight((one, other) => (table.untilOf(other) < table.untilOf(one) ? other : one));
      leaving.push({ client: this.#keyOf(oldest), places: NONE });
    }
    return leaving;
  }

  /** Returns a user's present clients, in all contents unless one is given, and with any peer ID unless its digest is given. */
  select(user: string, content: string | undefined, client: number | undefined, contents: SiteContents): Leaving[] {
    const table = this.#clients;
    const number = this.#numberOf(user);
    const contentOf = (record: number) => {
      const infoHash = table.infoHashOf(record);
      if (!(table.flagsOf(record) & IS_SECOND)) return infoHash;
      return contents.ownerOf(infoHash) ?? table.infoHashOf(table.indexed(number, table.clientOf(record)));
    };
    return this.#ofUsers(new Set([number]))
      .filter((record) => table.flagsOf(record) & (IS_LISTED | IS_SECOND))
      .filter((record) => client === undefined || table.clientOf(record) === client)
      .filter((record) => content === undefined || contentOf(record) === content)
      .map((record) => ({
        client: table.flagsOf(record) & IS_LISTED ? this.#keyOf(record) : undefined,
        places: this.#placesOf(record),
      }));
  }

  /** Visits the next records. Frees those that are no longer needed, and returns up to `most` clients that are listed but silent. */
  overdue(now: number, most: number): ClientKey[] {
    const table = this.#table;
    const found: ClientKey[] = [];
    if (table === undefined) return found;
    const visits = Math.min(table.limit - 1, Math.max(MIN_VISITS, table.limit / TURNS_OF_A_PASS));
    for (let visit = 0; visit < visits && (most === 0 || found.length < most); visit++) {
      const record = this.#visited + 1 < table.limit ? this.#visited + 1 : 1;
      this.#visited = record;
      if (table.untilOf(record) >= now || table.userOf(record) === 0) continue;
      if (!(table.flagsOf(record) & IS_LISTED)) this.#remove(record);
      else if (most > 0) found.push(this.#keyOf(record));
    }
    return found;
  }

  /** Follows a report that is applied. */
  note(report: Report): void {
    this.expect(report);
    if (report.event !== EVENT_STOPPED) return;
    this.depart(report, report.time);
    const second = report.secondHash === '' ? 0 : this.#find(report.secondHash, report);
    if (second !== 0 && !(this.#clients.flagsOf(second) & IS_LISTED)) this.#remove(second);
  }

  /** Follows a report that the master has just logged, since the next one may arrive before it is applied. It may never be applied. */
  expect(report: Report): void {
    if (report.event === EVENT_STOPPED) {
      this.expectDeparture(report);
      return;
    }
    const table = this.#clients;
    const { content, secondHash, until, address } = report;
    let record = this.#find(content, report);
    if (record === 0 || table.flagsOf(record) & IS_SECOND) {
      if (record !== 0) this.#remove(record);
      record = this.#add(content, report, namesOneTorrent(report.peerId));
    }
    if (record === 0) return;
    const hybrid = secondHash === '' ? table.flagsOf(record) & HAS_SECOND_HASH : HAS_SECOND_HASH;
    this.#set(record, IS_LISTED | (report.isSeeder ? 0 : IS_LEECHER) | hybrid, until);
    if (secondHash === '') {
      table.setAddress(record, address);
      return;
    }
    const second = this.#find(secondHash, report) || this.#add(secondHash, report, false);
    if (second === 0) return;
    table.setAddress(second, address);
    // The client may still be listed under this hash, from the time before the two were known to belong together.
    if (!(table.flagsOf(second) & IS_LISTED)) table.set(second, IS_SECOND, until);
  }

  /** Frees the client's place under the limits. It stays listed, so that it departs later if this operation is lost. */
  expectDeparture(key: ClientKey): void {
    const record = this.#find(key.content, key);
    if (record !== 0 && this.#clients.flagsOf(record) & IS_LISTED) {
      this.#set(record, this.#clients.flagsOf(record) & ~IS_LEECHER, -1);
    }
  }

  /** Follows a departure that is applied. */
  depart(key: ClientKey, now: number): void {
    const record = this.#find(key.content, key);
    if (record === 0 || !(this.#clients.flagsOf(record) & IS_LISTED)) return;
    const isHybrid = (this.#clients.flagsOf(record) & HAS_SECOND_HASH) !== 0;
    this.#set(record, isHybrid ? HAS_SECOND_HASH : 0, now + KEEP_HYBRID_SECONDS);
    if (isHybrid) this.#clients.clearAddresses(record);
    else this.#remove(record);
  }

  /** Adds a client that the tables list. */
  load(user: string, content: string, baseline: Baseline): void {
    const { client, peerId, left, flags, address4, until4, address6, until6 } = baseline;
    const record = this.#add(content, { user, content, client }, namesOneTorrent(peerId));
    if (record === 0) return;
    const until = Math.max(until4, until6);
    this.#set(record, IS_LISTED | (left === 0 ? 0 : IS_LEECHER) | (flags & IS_HYBRID ? HAS_SECOND_HASH : 0), until);
    for (const address of [address4, address6]) if (address !== '') this.#clients.setAddress(record, address);
  }

  /** Removes the clients of users who are removed. */
  forget(users: readonly string[]): void {
    const numbers = new Set(users.flatMap((id) => this.#numbers.get(id) ?? []));
    if (numbers.size === 0) return;
    for (const record of this.#ofUsers(numbers)) this.#remove(record);
    for (const id of users) this.#numbers.delete(id);
    for (const number of numbers) this.#ids[number] = '';
  }

  clear(): void {
    this.#table = undefined;
    this.#numbers.clear();
    this.#ids = [''];
    this.#downloads = [0];
    this.#records = [0];
  }

  get #clients(): ClientTable {
    this.#table ??= new ClientTable();
    return this.#table;
  }

  #numberOf(user: string): number {
    let number = this.#numbers.get(user);
    if (number === undefined) {
      number = this.#ids.push(user) - 1;
      this.#downloads.push(0);
      this.#records.push(0);
      this.#numbers.set(user, number);
    }
    return number;
  }

  #isNew(report: Report): boolean {
    return this.#find(report.secondHash || report.content, report) === 0;
  }

  #find(infoHash: string, { user, client }: ClientKey): number {
    return this.#among(this.#clients.ofPair(infoHash, this.#numberOf(user)), client);
  }

  #among(records: readonly number[], client: number): number {
    for (const record of records) if (this.#clients.clientOf(record) === client) return record;
    return 0;
  }

  #add(infoHash: string, { user, client }: ClientKey, isIndexed: boolean): number {
    const table = this.#clients;
    const number = this.#numberOf(user);
    // Every report visits all records of its pair, so those of hybrid torrents must not pile up.
    const unlisted = table.ofPair(infoHash, number).filter((record) => !(table.flagsOf(record) & IS_LISTED));
    for (const record of unlisted.slice(MAX_BASELINES - 1)) this.#remove(record);
    const record = table.add(infoHash, number, client, isIndexed);
    if (record !== 0) this.#records[number]++;
    return record;
  }

  #remove(record: number): void {
    this.#records[this.#clients.userOf(record)]--;
    this.#clients.remove(record);
  }

  #set(record: number, flags: number, until: number): void {
    const table = this.#clients;
    const change = Math.sign(flags & IS_LEECHER) - Math.sign(table.flagsOf(record) & IS_LEECHER);
    this.#downloads[table.userOf(record)] += change;
    table.set(record, flags, until);
  }

  #presentIn({ content, user, time }: Report): number[] {
    return this.#clients.ofPair(content, this.#numberOf(user)).filter((record) => this.#isPresent(record, time));
  }

  #isPresent(record: number, now: number): boolean {
    return (this.#clients.flagsOf(record) & IS_LISTED) !== 0 && this.#clients.untilOf(record) >= now;
  }

  /** A client that has crashed returns with a new peer ID at the same address and port. */
  #isSameOrReplaced(record: number, { client, address }: Report): boolean {
    return this.#clients.clientOf(record) === client || this.#clients.hasAddress(record, address);
  }

  #ofUsers(users: ReadonlySet<number>): number[] {
    const table = this.#clients;
    const records: number[] = [];
    for (let record = 1; record < table.limit; record++) if (users.has(table.userOf(record))) records.push(record);
    return records;
  }

  #keyOf(record: number): ClientKey {
    const table = this.#clients;
    return { user: this.#ids[table.userOf(record)], content: table.infoHashOf(record), client: table.clientOf(record) };
  }

  #placesOf(record: number): SwarmAddress[] {
    const infoHash = this.#clients.infoHashOf(record);
    return this.#clients.addressesOf(record).map((address) => ({ infoHash, address }));
  }
}
