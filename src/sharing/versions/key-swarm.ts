// One member's part in the swarm of a key. Versions flood the swarm: a member forwards each newer version to its
// neighbours. Reports go the other way, along the shortest route to the publisher, which each member works out from
// those of its neighbours. Along that route, each member also names the followers that it is in touch with, so the
// publisher soon knows who is away.

import type { PeerEndpoint } from '../../bittorrent/magnet.ts';
import { withoutZone } from '../../net/address.ts';
import {
  encodeVersion,
  parseVersion,
  succession,
  uncheckedVersion,
  type Version,
} from '../../peer/base/versions/version.ts';
import { Allowance } from '../../peer/discovery/local/allowance.ts';
import { Backoff } from '../../runtime/backoff.ts';
import type { Timer } from '../../runtime/clock.ts';
import type { Scope } from '../../runtime/scope.ts';
import type { MemberLink } from '../machines/members/member-link.ts';
import { ID_BYTES } from '../machines/members/member-messages.ts';
import {
  ENOUGH_NEIGHBOURS,
  Members,
  type MembersEvents,
  type SwarmHost,
  WANTED_NEIGHBOURS,
} from '../machines/members/members.ts';
import { type ForeignMember, ForeignMembers } from './foreign-members.ts';
import {
  MAX_BELOW,
  MAX_HOPS,
  MAX_REPORTS_IN_MESSAGE,
  type MachineReport,
  type Route,
  type SwarmMessage,
  VERSIONS_FORMAT,
} from './swarm-messages.ts';

/** The publisher keeps this many neighbours. */
export const PUBLISHER_NEIGHBOURS = 4;
/** It tells all other neighbours that it is this many hops away. They leave it as soon as they have a shorter route. */
const CROWDED_HOPS = 8;
/** Changes of the route, and reports, are batched for this time. Versions never wait. */
export const GATHER_MS = 100;
/** A follower repeats its report, because a member on its route drops reports if they are too many. */
export const REPORT_EVERY_MS = 60_000;
/** Without a route, a member searches for more members after this time. The wait doubles each time. */
export const FIRST_SEARCH_MS = 1_000;
export const LONGEST_SEARCH_MS = 60_000;
/**
 * The ticks at which a neighbour of a crowded publisher searches for others. The introduced members may be gone, or be
 * former neighbours whose firewalls are closed.
 */
const CROWDED_SEARCH_AT_TICKS = [6, 20, 60, 180];
const MAX_WAITING_REPORTS = 1_000;
/** Further reports of a neighbour are dropped. This is enough for each listed machine to report once a minute. */
const REPORTS = { burst: 2_000, perSecond: 40 };

type Member = MemberLink<SwarmMessage>;

export interface KeySwarmEvents {
  /** `newest` or `rival` has changed, or a neighbour has sent its state. */
  changed(): void;
  /** Is called only at the publisher. */
  reported(reports: readonly MachineReport[]): void;
  /** A member with another protocol has connected. */
  metForeign(): void;
  /** Asks for the addresses of more members. */
  search(): void;
}

export class KeySwarm {
  readonly members: Members<SwarmMessage>;
  readonly foreign: ForeignMembers;
  /** Genuine. Its number never falls. */
  newest: Version;
  /** Another genuine version with the same number. */
  rival: Version | undefined;
  readonly #scope: Scope;
  readonly #host: SwarmHost;
  readonly #events: KeySwarmEvents;
  /** Defined while this member is the publisher. */
  #publisherId: string | undefined;
  #route: Route | undefined;
  /** The neighbour at which the route begins. */
  #parent: Member | undefined;
  #ownReport: MachineReport | undefined;
  #reportedMs = 0;
  /** The reports to pass on, by their `run`. */
  readonly #waiting = new Map<string, MachineReport>();
  readonly #allowances = new WeakMap<Member, Allowance>();
  #gathering: Timer | undefined;
  readonly #searchDelay = new Backoff({ firstMs: FIRST_SEARCH_MS, longestMs: LONGEST_SEARCH_MS });
  #searchAtMs = 0;
  /** Since when there is no route. */
  #lostMs = 0;
  /** Ticks in a row beside a crowded publisher. */
  #crowdedTicks = 0;

  constructor(infoHash: Uint8Array, known: Version, host: SwarmHost, events: KeySwarmEvents, parent: Scope) {
    this.#scope = parent.child();
    this.newest = known;
    this.foreign = new ForeignMembers(parent.clock);
    this.#host = host;
    this.#events = events;
    const listeners: MembersEvents<SwarmMessage> = {
      opened: (member) => this.#sendState(member),
      received: (member, message) => this.#receive(member, message),
      closed: (member) => this.#closed(member),
    };
    this.members = new Members(infoHash, VERSIONS_FORMAT, host, listeners, this.#scope);
    this.#beginSearch();
  }

  get isPublisher(): boolean {
    return this.#publisherId !== undefined;
  }

  /** Whether this member is the publisher, or has a route to it. */
  get hasPublisher(): boolean {
    return this.#route !== undefined;
  }

  /** The publisher, if this member has no route because the publisher speaks another protocol. */
  get foreignPublisher(): ForeignMember | undefined {
    return this.hasPublisher ? undefined : this.foreign.all.find(({ isPublisher }) => isPublisher);
  }

  /** The neighbours that know the newest version, the nearest to the publisher first. */
  get informed(): PeerEndpoint[] {
    const newest = encodeVersion(this.newest);
    return this.members.greeted
      .filter(({ state }) => Buffer.compare(state!.version, newest) === 0)
      .sort((a, b) => hopsOf(a) - hopsOf(b))
      .flatMap(({ endpoint }) => endpoint ?? []);
  }

  /** The `run` of each follower whose reports pass this member now, and its own. */
  get reached(): Set<string> {
    const others = this.members.greeted.flatMap((member) => (member !== this.#parent && member.state!.below) || []);
    return new Set(this.#ownReport ? [this.#ownReport.run, ...others] : others);
  }

  setPublisher(isPublisher: boolean): void {
    if (isPublisher === this.isPublisher) return;
    this.#publisherId = isPublisher ? this.#scope.random.bytes(ID_BYTES).toString('hex') : undefined;
    this.#reroute();
  }

  /** Takes a version whose signature was verified, and forwards it if it is new. */
  learn(version: Version): void {
    const verdict = succession(this.newest, version);
    if (!this.#isNew(version)) return;
    if (verdict === 'newer') this.newest = version;
    this.rival = verdict === 'newer' ? undefined : version;
    for (const member of this.members.all) this.#sendState(member);
    this.#events.changed();
  }

  /** Tells the publisher about this member's folder, now and whenever that is needed again. */
  report(report: MachineReport): void {
    this.#ownReport = report;
    this.#sendOwnReport();
  }

  /** Says that this member follows no longer. */
  endReports(): void {
    const report = this.#ownReport;
    this.#ownReport = undefined;
    if (!report) return;
    this.#waiting.delete(report.run);
    const last = { serial: report.serial + 1, state: 'left', problem: undefined, reason: undefined } as const;
    this.#parent?.send({ reports: [{ ...report, ...last }] });
  }

  /** Must be called a few times a second. */
  tick(nowMs: number): void {
    this.members.tick(nowMs);
    if (nowMs - this.#reportedMs >= REPORT_EVERY_MS) this.#sendOwnReport();
    if (this.members.greeted.some(isCrowdedPublisher)) this.#seekOtherNeighbours();
    else this.#crowdedTicks = 0;
    // The swarm may have fallen apart, with the publisher or a newer version in the other part.
    if (this.#route && this.members.count > 0) return;
    if (nowMs - this.#lostMs >= FIRST_SEARCH_MS && this.members.hasUntried) this.members.connect(WANTED_NEIGHBOURS);
    if (nowMs < this.#searchAtMs) return;
    this.#searchAtMs = nowMs + this.#searchDelay.next();
    this.members.connect(1);
    if (!this.#publisherId) this.#events.search();
  }

  close(): void {
    this.endReports();
    void this.#scope.close();
  }

  /** With enough other neighbours, this member can leave a crowded publisher. */
  #seekOtherNeighbours(): void {
    if (this.members.count === WANTED_NEIGHBOURS) this.members.connect(1);
    const isDue = CROWDED_SEARCH_AT_TICKS.includes(++this.#crowdedTicks);
    if (isDue && this.members.count <= WANTED_NEIGHBOURS) this.#events.search();
  }

  #beginSearch(): void {
    this.#lostMs = this.#scope.clock.now();
    this.#searchDelay.reset();
    this.#searchAtMs = this.#lostMs + this.#searchDelay.next();
  }

  #isNew(version: Version): boolean {
    const verdict = succession(this.newest, version);
    return verdict === 'newer' || (verdict === 'conflict' && !this.rival);
  }

  #closed(member: Member): void {
    this.#reroute();
    if (!member.foreign) return;
    this.foreign.add({ ...member.foreign, host: withoutZone(member.link.remote.host) });
    this.#events.metForeign();
  }

  #receive(member: Member, { state, reports = [] }: SwarmMessage): void {
    for (const bytes of [state?.version, state?.rival]) {
      if (!bytes || this.#take(bytes)) continue;
      member.close('it sent a forged version');
      return;
    }
    const host = withoutZone(member.link.remote.host);
    if (state) this.foreign.forget(host);
    const allowance = this.#allowances.get(member) ?? new Allowance(REPORTS, this.#scope.clock);
    this.#allowances.set(member, allowance);
    for (const report of reports) {
      if (allowance.take()) this.#pass({ ...report, host: report.hops === 0 ? host : report.host });
    }
    if (!state) return;
    this.#reroute();
    this.#events.changed();
  }

  /** @returns false if the version is forged, or has another key */
  #take(bytes: Uint8Array): boolean {
    const claimed = uncheckedVersion(bytes);
    if (claimed?.key !== this.newest.key) return false;
    if (!this.#isNew(claimed)) return true;
    const version = parseVersion(bytes);
    if (version) this.learn(version);
    return version !== undefined;
  }

  #reroute(): void {
    const before = this.#route;
    const formerParent = this.#parent;
    const reaching = this.#publisherId ? [] : this.members.greeted.filter((member) => hopsOf(member) < MAX_HOPS);
    const least = Math.min(...reaching.map(hopsOf));
    const nearest = reaching.filter((member) => hopsOf(member) === least);
    this.#parent = nearest.find((member) => member === formerParent) ?? nearest.at(0);
    const publisher = this.#publisherId ?? this.#parent?.state?.route?.publisher;
    this.#route = publisher === undefined ? undefined : { publisher, hops: this.#parent ? least + 1 : 0 };
    if (before && !this.#route) this.#beginSearch();
    const isOtherRoute = publisher !== before?.publisher || this.#route?.hops !== before?.hops;
    // The last report may have been lost on the former route.
    if (isOtherRoute || this.#parent !== formerParent) this.#sendOwnReport();
    this.#gather();
  }

  #sendOwnReport(): void {
    this.#reportedMs = this.#scope.clock.now();
    if (!this.#ownReport) return;
    this.#waiting.set(this.#ownReport.run, this.#ownReport);
    this.#gather();
  }

  #pass(report: MachineReport): void {
    if (report.hops >= MAX_HOPS || this.#waiting.size >= MAX_WAITING_REPORTS) return;
    if ((this.#waiting.get(report.run)?.serial ?? 0) > report.serial) return;
    this.#waiting.set(report.run, { ...report, hops: report.hops + 1 });
    this.#gather();
  }

  #gather(): void {
    this.#gathering ??= this.#scope.after(GATHER_MS, () => this.#sendGathered()).unref();
  }

  #sendGathered(): void {
    this.#gathering = undefined;
    this.#closeSpare();
    for (const member of this.members.all) this.#sendState(member);
    this.#sendReports();
  }

  #sendReports(): void {
    // Without a route they are dropped. Their senders report again when they have one.
    const reports = [...this.#waiting.values().take(this.#parent ? MAX_REPORTS_IN_MESSAGE : MAX_WAITING_REPORTS)];
    if (reports.length === 0) return;
    for (const { run } of reports) this.#waiting.delete(run);
    for (const { host } of reports) if (host !== undefined) this.foreign.forget(host);
    if (this.#publisherId) this.#events.reported(reports);
    else this.#parent?.send({ reports });
    if (this.#waiting.size > 0) this.#gather();
  }

  /** Leaves a crowded publisher, and the members that a search has added to no purpose. */
  #closeSpare(): void {
    const hops = this.#route?.hops ?? MAX_HOPS;
    for (const member of this.members.greeted.reverse()) {
      if (member === this.#parent || this.#publisherId) continue;
      const needsUs = hopsOf(member) > hops;
      const isSpare = !member.link.incoming && !needsUs && this.members.count > ENOUGH_NEIGHBOURS;
      // With fewer neighbours, this member would only connect again.
      if (isSpare || (isCrowdedPublisher(member) && this.members.count > WANTED_NEIGHBOURS))
        member.close('it is not needed');
    }
  }

  #sendState(member: Member): void {
    const { isPublisher } = this;
    const isCrowded = isPublisher && ![...this.members.all.values().take(PUBLISHER_NEIGHBOURS)].includes(member);
    member.sendState({
      port: this.#host.port,
      version: encodeVersion(this.newest),
      rival: this.rival && encodeVersion(this.rival),
      route: this.#route && isCrowded ? { ...this.#route, hops: CROWDED_HOPS } : this.#route,
      isPublisher,
      isAlone: this.members.count === 0,
      beats: this.#route !== undefined,
      below: member === this.#parent ? [...this.reached].slice(0, MAX_BELOW).sort() : undefined,
    });
  }
}

/** MAX_HOPS if the member has no route. */
function hopsOf({ state }: Member): number {
  return state?.route?.hops ?? MAX_HOPS;
}

function isCrowdedPublisher(member: Member): boolean {
  return member.state?.isPublisher === true && hopsOf(member) === CROWDED_HOPS;
}
