import { EVENT_STOPPED, PEER_ID_BYTES } from '../../bittorrent/bep15.ts';
import { parseTrackerTarget, type TargetParser } from '../../bittorrent/tracker-target.ts';
import type { Announce } from '../answering/announce.ts';
import type { LogGroups } from '../answering/log-group.ts';
import { DROP, type PeerInfoSender, REFUSED, WAIT } from '../answering/peer-info-sender.ts';
import { COUNTER, type Counters } from '../counters.ts';
import { mix } from '../swarms/state-hash.ts';
import { hashPasskey } from './passkeys.ts';
import { Report, writeReport } from './private-operations.ts';
import type { PrivateState } from './private-state.ts';
import type { User } from './records.ts';

/** The fields of an announce that only a private tracker reads. `Announce.peerId` must be set too. */
export interface Traffic {
  readonly uploaded: number;
  readonly downloaded: number;
  /** Text by HTTP, a number by UDP. */
  readonly key: string | number | undefined;
}

export interface PrivateGateOptions {
  readonly users: PrivateState;
  readonly sender: PeerInfoSender;
  readonly groups: LogGroups;
  readonly counters: Counters;
  readonly intervalSeconds: number;
  readonly tablesAreBehind: () => boolean;
  readonly parseTarget?: TargetParser;
}

/** Reports of one user in one group of the log. This leaves four fifths of the group to others. */
const MAX_REPORTS_PER_GROUP = 512;

/**
 * Stands before the Peer Info Sender of a private tracker. It admits requests by their passkeys, and logs the counters of each announce
 * in the same batch as its change to the swarm. So an announce is answered only when its bytes are durable.
 */
export class PrivateGate {
  /** Why `identify` or `receive` refused last, for the client's user. */
  refusal = '';
  /** Reads the URL of a UDP announce. */
  readonly parseTarget: TargetParser;
  readonly #options: PrivateGateOptions;
  readonly #report = new Report();
  /** For each user, the reports in the open group, which is the one after `#proposed` others. */
  readonly #reportsInGroup = new Map<User, number>();
  #proposed = 0;

  constructor(options: PrivateGateOptions) {
    this.#options = options;
    this.parseTarget = options.parseTarget ?? parseTrackerTarget;
  }

  /** Returns the owner of a passkey that is valid now. Otherwise sets `refusal`. Call this before any other work on a request. */
  identify(passkey: string): User | undefined {
    const user = this.#options.users.ownerOf(hashPasskey(passkey));
    if (user === undefined) this.#refuse(passkey === '' ? NO_PASSKEY : UNKNOWN_PASSKEY);
    else if (!user.isEnabled) this.#refuse(DISABLED);
    else if (user.expiresAt !== null && Date.now() >= user.expiresAt) this.#refuse(EXPIRED);
    else return user;
    return undefined;
  }

  /** Replaces `PeerInfoSender.receive`. With the verdict REFUSED it sets `refusal`. */
  receive(user: User, announce: Announce, traffic: Traffic, now: number): typeof WAIT | typeof DROP | typeof REFUSED {
    const { users, sender, groups, counters, tablesAreBehind } = this.#options;
    const report = this.#reportOf(user, announce, traffic, now);
    const limit = users.limitOf(user);
    // A client may always leave, so that its last bytes count.
    if (announce.event !== EVENT_STOPPED) {
      if (!isAllowedClient(announce.peerId, users.site.clientPrefixes)) return this.#refuse(WRONG_CLIENT);
      if (!user.mayLeech && !report.isSeeder) return this.#refuse(NO_LEECHING);
      if (limit > 0 && users.clients.othersBeside(report) >= limit) return this.#refuse(tooManyClients(limit));
    }
    if (tablesAreBehind()) {
      counters[COUNTER.refusedWhileFull]++;
      return DROP;
    }
    if (!this.#takeTurn(user)) return this.#drop();
    const verdict = sender.receive(announce, now);
    if (verdict === DROP) return DROP;
    if (verdict === REFUSED) {
      this.refusal = NOT_SERVED;
      return REFUSED;
    }
    if (!groups.hasRoom) return this.#drop();
    writeReport(groups.writer, report);
    counters[COUNTER.reportsLogged]++;
    // Another client of the user may arrive before this report is applied.
    if (limit > 0) users.clients.note(report);
    return WAIT;
  }

  #reportOf(user: User, announce: Announce, { uploaded, downloaded, key }: Traffic, now: number): Report {
    const report = this.#report;
    const { infoHash, addressWords } = announce;
    report.user = user.id;
    report.content = String.fromCharCode.apply(null, infoHash as unknown as number[]);
    report.client = clientDigest(announce.peerId, key);
    report.isIpv6 = announce.family === 6;
    let address = 0;
    for (let word = report.isIpv6 ? 8 : 2; word >= 0; word--) address = mix(address, addressWords[word]);
    report.address = address >>> 0;
    report.event = announce.event;
    report.isSeeder = announce.left === 0;
    report.uploaded = uploaded;
    report.downloaded = downloaded;
    report.time = now;
    report.until = now + 2 * this.#options.intervalSeconds;
    return report;
  }

  /** Returns false if the user has had their share of the open group. */
  #takeTurn(user: User): boolean {
    const { proposed } = this.#options.groups;
    if (proposed !== this.#proposed) this.#reportsInGroup.clear();
    this.#proposed = proposed;
    const reports = this.#reportsInGroup.get(user) ?? 0;
    if (reports === MAX_REPORTS_PER_GROUP) return false;
    this.#reportsInGroup.set(user, reports + 1);
    return true;
  }

  #drop(): typeof DROP {
    this.#options.counters[COUNTER.announcesDropped]++;
    return DROP;
  }

  #refuse(reason: string): typeof REFUSED {
    this.refusal = reason;
    this.#options.counters[COUNTER.refusedAsPrivate]++;
    return REFUSED;
  }
}

/** The digest is stored, so it must never change. A collision concerns only two clients of the same user in the same content. */
function clientDigest(peerId: Uint8Array, key: Traffic['key']): number {
  let low = keyNumber(key);
  let high = ~low;
  for (let at = 0; at < PEER_ID_BYTES; at += 2) {
    const word = peerId[at] | (peerId[at + 1] << 8);
    low = mix(low, word);
    high = mix(high, word ^ low);
  }
  return (high >>> 11) * 2 ** 32 + (low >>> 0);
}

/** Clients send by HTTP in hexadecimal what they send by UDP as a number. A client that uses both must have one baseline. */
function keyNumber(key: Traffic['key'] = 0): number {
  if (typeof key === 'number') return key | 0;
  if (HEXADECIMAL_KEY.test(key)) return Number.parseInt(key, 16) | 0;
  let digest = 0;
  for (let at = 0; at < key.length; at++) digest = mix(digest, key.charCodeAt(at));
  return digest;
}

const HEXADECIMAL_KEY = /^[0-9a-f]{1,8}$/i;

function isAllowedClient(peerId: Uint8Array, prefixes: readonly string[]): boolean {
  if (prefixes.length === 0) return true;
  const text = String.fromCharCode.apply(null, peerId as unknown as number[]);
  return prefixes.some((prefix) => text.startsWith(prefix));
}

const NO_PASSKEY = 'this tracker is private; use a torrent file from its site, which contains your passkey';
const UNKNOWN_PASSKEY = 'unknown passkey; download the torrent file from the site again';
const EXPIRED = 'your passkey has expired; get a new one from the site';
const DISABLED = 'your account is disabled';
const WRONG_CLIENT = 'this tracker does not allow your BitTorrent client; see the site for those that it does';
const NO_LEECHING = 'your account may only seed';
const NOT_SERVED = 'this tracker does not serve that content';
const tooManyClients = (limit: number) =>
  `you may run this torrent in only ${limit} ${limit === 1 ? 'client' : 'clients'} at a time; stop another one`;
