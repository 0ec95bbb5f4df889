import { targetParser } from '../../../bittorrent/announce-shapes.ts';
import { EVENT_STOPPED } from '../../../bittorrent/bep15.ts';
import type { TargetParser } from '../../../bittorrent/tracker-target.ts';
import type { ReplicatedLog } from '../../../cluster/replicated-log.ts';
import type { ServingSettings } from '../../base/configuration.ts';
import { COUNTER, type Counters } from '../../base/counters.ts';
import { ADDRESS_BYTES_4, ADDRESS_BYTES_6 } from '../../base/log/operations.ts';
import { putText, Report, textOf, writeReport } from '../../base/log/reports.ts';
import type { Site, User } from '../../base/user-records.ts';
import { NETWORK_BLOCKED } from '../../state/blocked-networks.ts';
import type { TrackerState } from '../../state/tracker-state.ts';
import { clientDigest, keyNumber } from '../../state/users/peer-ids.ts';
import type { Leaving } from '../../state/users/present-clients.ts';
import type { Announce } from '../announce.ts';
import type { LogGroups } from '../log-group.ts';
import { DROP, type PeerInfoSender, REFUSED, WAIT } from '../peer-info-sender.ts';
import { Departures } from './departures.ts';
import { judgePasskey } from './judge-passkey.ts';
import * as refusals from './refusals.ts';

/** The fields of an announce that only a private tracker reads. `Announce.peerId` must be set too. */
export interface Traffic {
  readonly uploaded: number;
  readonly downloaded: number;
  /** Text by HTTP, a number by UDP. */
  readonly key: string | number | undefined;
}

export interface PrivateGateOptions {
  readonly log: ReplicatedLog;
  readonly state: TrackerState;
  readonly sender: PeerInfoSender;
  readonly groups: LogGroups;
  readonly counters: Counters;
  readonly serving: ServingSettings;
  readonly tablesAreBehind: () => boolean;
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
  readonly #departures: Departures;
  readonly #report = new Report();
  readonly #hash = new Int32Array(5);
  /** For each user, the reports in the open group, which is the one after `#proposed` others. */
  readonly #reportsInGroup = new Map<User, number>();
  #proposed = 0;

  constructor(options: PrivateGateOptions) {
    this.#options = options;
    this.#departures = new Departures(options.groups, options.state.users.clients);
    this.parseTarget = targetParser(options.serving.announceUrls);
  }

  /** Returns the owner of a passkey that is valid now. Otherwise sets `refusal`. Call this before any other work on a request. */
  identify(passkey: string): User | undefined {
    const user = judgePasskey(this.#options.state.users, passkey);
    if (typeof user !== 'string') return user;
    this.#refuse(user);
    return undefined;
  }

  /** Replaces `PeerInfoSender.receive`. With the verdict REFUSED it sets `refusal`. */
  receive(user: User, announce: Announce, traffic: Traffic, now: number): typeof WAIT | typeof DROP | typeof REFUSED {
    const { state, sender, groups, counters, tablesAreBehind } = this.#options;
    const { users } = state;
    if (sender.isBlocked(announce)) return this.#refuse(NETWORK_BLOCKED);
    const report = this.#reportOf(user, announce, traffic, now);
    if (!state.admission.admits(announce.infoHashWords, 0)) return this.#refuseContent(report);
    const outranked = this.#chooseContent(report);
    // A client may always leave, so that its last bytes count.
    const refusal = announce.event === EVENT_STOPPED ? undefined : this.#brokenRule(user, announce, report);
    if (refusal !== undefined) return this.#refuse(refusal);
    if (tablesAreBehind() || users.clients.isFullFor(report)) {
      counters[COUNTER.refusedWhileFull]++;
      return DROP;
    }
    if (!this.#takeTurn(user)) return this.#drop();
    if (sender.receive(announce, now) === DROP) return DROP;
    if (outranked !== undefined && !this.#departures.write(outranked)) return this.#drop();
    for (const leaving of users.clients.displacedBy(report)) if (!this.#departures.write(leaving)) return this.#drop();
    if (!groups.hasRoom) return this.#drop();
    writeReport(groups.writer, report);
    counters[COUNTER.reportsLogged]++;
    users.clients.expect(report);
    return WAIT;
  }

  /** Returns why an open tracker has refused an announce. */
  openRefusal(announce: Announce): string {
    return this.#options.sender.isBlocked(announce) ? NETWORK_BLOCKED : this.contentRefusal(announce.infoHash);
  }

  /** Returns why a content is not served. */
  contentRefusal(infoHash: Uint8Array): string {
    const { admission, users } = this.#options.state;
    // An allow-list can refuse most requests of an open tracker, so this path must stay cheap.
    const reason = admission.removed.size === 0 ? null : users.contents.removalReasonOf(textOf(infoHash));
    return reason === null ? 'this tracker does not serve that content' : refusals.unregistered(reason);
  }

  /** Looks after silent clients. Call this several times a second, on every instance. */
  turn(): void {
    const { state, log, tablesAreBehind } = this.#options;
    const now = Math.floor(state.clock.now() / 1000);
    this.#departures.turn(now, log.mayAnswer() && !tablesAreBehind());
  }

  #reportOf(user: User, announce: Announce, { uploaded, downloaded, key }: Traffic, now: number): Report {
    const report = this.#report;
    report.user = user.id;
    report.content = textOf(announce.infoHash);
    report.secondHash = '';
    report.peerId = textOf(announce.peerId);
    report.client = clientDigest(report.peerId);
    report.tag = keyNumber(key);
    report.isIpv6 = announce.family === 6;
    report.address = textOf(announce.address.subarray(0, report.isIpv6 ? ADDRESS_BYTES_6 : ADDRESS_BYTES_4));
    report.event = announce.event;
    report.left = announce.left;
    report.isSeeder = announce.left === 0;
    report.uploaded = uploaded;
    report.downloaded = downloaded;
    report.time = now;
    report.until = now + 2 * this.#options.serving.intervalSeconds;
    report.unixTime = Math.floor(Date.now() / 1000);
    report.term = Number(this.#options.log.status.term) & 0xffff;
    return report;
  }

  /**
   * Moves a report for the second hash of a hybrid torrent to the first. Unless the site has registered the pair, the first is the one
   * on the allow-list, or else the one that the client announced first.
   * @returns the client's entry under the other hash, if that is no longer the first
   */
  #chooseContent(report: Report): Leaving | undefined {
    const { contents, clients } = this.#options.state.users;
    const announced = report.content;
    const registered = contents.ownerOf(announced);
    // libtorrent always sends a `key`.
    const known = report.tag === 0 ? undefined : clients.contentOf(report);
    const first = registered ?? (known === undefined || this.#outranks(announced, known) ? announced : known);
    if (first !== announced) {
      report.content = first;
      report.secondHash = announced;
    }
    if (known === undefined || known === first) return undefined;
    return { client: { user: report.user, content: known, client: report.client }, places: [] };
  }

  #outranks(one: string, other: string): boolean {
    if (one === other) return false;
    const { admission, users } = this.#options.state;
    const isListed = (infoHash: string) => {
      putText(new Uint8Array(this.#hash.buffer), 0, infoHash);
      return admission.allow.find(this.#hash, 0) >= 0;
    };
    return users.contents.ownerOf(other) === one || (isListed(one) && !isListed(other));
  }

  #brokenRule(user: User, announce: Announce, report: Report): string | undefined {
    const { users } = this.#options.state;
    if (!isAllowedClient(announce.peerId, users.site)) return refusals.WRONG_CLIENT;
    if (!user.mayLeech && !report.isSeeder) return refusals.NO_LEECHING;
    if (!users.clients.hasRoomFor(report)) return refusals.TOO_MANY_TORRENTS;
    const limit = users.limitOf(user);
    if (limit > 0 && users.clients.othersBeside(report) >= limit) {
      return refusals.tooManyClients(limit);
    }
    const downloads = report.isSeeder ? 0 : (user.maxDownloads ?? users.site.maxDownloads);
    if (downloads > 0 && users.clients.downloadsBeside(report) >= downloads)
      return refusals.tooManyDownloads(downloads);
    return undefined;
  }

  /** A client that is still present in a removed content leaves with this report, so that it keeps no place under the limits. */
  #refuseContent(report: Report): typeof REFUSED {
    const { state, groups, counters } = this.#options;
    const { contents, clients } = state.users;
    if (clients.has(report) && groups.hasRoom) {
      report.event = EVENT_STOPPED;
      writeReport(groups.writer, report);
      counters[COUNTER.reportsLogged]++;
      clients.expect(report);
    }
    this.refusal = refusals.unregistered(contents.removalReasonOf(report.content));
    counters[COUNTER.refusedByAdmission]++;
    return REFUSED;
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

function isAllowedClient(peerId: Uint8Array, { clientPrefixes, deniedClientPrefixes }: Site): boolean {
  if (clientPrefixes.length === 0 && deniedClientPrefixes.length === 0) return true;
  const text = textOf(peerId);
  const matches = (prefix: string) => text.startsWith(prefix);
  return (clientPrefixes.length === 0 || clientPrefixes.some(matches)) && !deniedClientPrefixes.some(matches);
}
