import type { Core } from '../consensus/core.ts';
import type { ClusterId } from '../consensus/identity.ts';
import { FIRST_LEVEL, NO_MEMBERS } from '../consensus/membership.ts';
import type { MemberHealth } from '../engine/member-health.ts';
import { clusterStatus } from '../engine/member-status.ts';
import type { MemberWatch } from '../engine/member-watch.ts';
import type { MemberView } from '../fault-tolerance/fault-tolerance.ts';
import type { Keepalive } from '../fault-tolerance/keepalive.ts';
import type { ClusterStatus, MemberId } from '../replicated-log.ts';
import type { MemberTransport, Peer } from '../transport/member-transport.ts';
import type { CommitReport, CommitReports } from './commit-reports.ts';
import type { DiskContent } from './disk-messages.ts';
import type { FeatureLevels } from './feature-levels.ts';
import { type MasterView, OwnPlace } from './own-place.ts';

export interface OwnStatusOptions {
  readonly cluster: string;
  readonly name: string;
  readonly clientPort: number;
  /** Counts until the core has started. */
  readonly stored: DiskContent;
  readonly transport: MemberTransport;
  readonly members: MemberWatch;
  readonly health: MemberHealth;
  readonly levels: FeatureLevels;
  readonly commits: CommitReports;
  /** The core and its cluster; undefined while this instance belongs to none. */
  readonly core: () => Core | undefined;
  readonly clusterId: () => ClusterId | undefined;
  /** See `ClusterStatus.awaited`. */
  readonly awaited: () => number;
  /** The state of the tables that answer clients; undefined while there are none. */
  readonly tables: () => { readonly index: number; readonly hash: string } | undefined;
  readonly now: () => number;
}

/** What this instance tells its clients and the other members about itself, and what it knows about the others. */
export class OwnStatus {
  /** 0 while unknown. */
  clientPort: number;
  readonly #options: OwnStatusOptions;
  readonly #place: OwnPlace;
  #keepalives = '';

  constructor(options: OwnStatusOptions) {
    this.#options = options;
    this.clientPort = options.clientPort;
    this.#place = new OwnPlace(options.stored.identity.member);
  }

  /** Call it after each step of the core. @returns whether the status has changed */
  stepped(core: Core): boolean {
    return this.#place.update(core, () => this.#masterView(core));
  }

  /** Returns what the other members hear from this one. */
  keepalive(): Keepalive {
    const { stored, name, members, tables } = this.#options;
    const core = this.#options.core();
    const commitIndex = core?.commitIndex ?? stored.base.index;
    const { index, hash } = tables() ?? { index: commitIndex, hash: '' };
    return {
      name,
      clientPort: this.clientPort,
      role: members.isReplaced ? 'candidate' : (core?.role ?? 'learner'),
      term: core?.term ?? stored.hardState.term,
      commitIndex,
      appliedIndex: index,
      stateHash: hash,
    };
  }

  /** Returns the cluster as this instance sees it. */
  ofCluster(): ClusterStatus {
    const { cluster, stored, transport, members, health, levels, commits, clusterId, awaited, now } = this.#options;
    const core = this.#options.core();
    const id = clusterId();
    const report = this.#masterReport(core);
    const self = {
      ...this.keepalive(),
      cluster,
      clusterId: id,
      id: stored.identity.member,
      host: transport.host,
      memberPort: transport.port,
      launch: members.launch,
      rules: members.rules,
      master: members.isReplaced ? null : (core?.master ?? null),
      byOrder: core?.byOrder ?? false,
      earlierCluster: id === undefined ? undefined : members.earlierCluster(id),
      otherCluster: members.otherCluster(id),
      featureLevel: core?.level ?? FIRST_LEVEL,
      supportedLevel: levels.supported,
      problems: health.own,
      commit: commits.own.rule,
      leftOut: report?.leftOut ?? [],
      unsteady: report?.unsteady ?? [],
      awaited: awaited(),
      isJoining: this.#place.isJoining,
      tooOld:
        id === undefined || core === undefined ? [] : levels.tooOld(id, core.level, now()).map(({ host }) => host),
    };
    const profileOf = (member: MemberId) => members.profiles.of(member);
    return clusterStatus(self, core?.membership.membership ?? NO_MEMBERS, members.view(), profileOf, (peer) => ({
      problems: health.of(peer),
      supportedLevel: levels.of(peer, now()),
      commit: commits.of(peer).rule,
      connection: peer.connection,
      roundTripMs: members.roundTripMs(peer),
    }));
  }

  /** Returns true if there is a master, all instances are alive, and the keepalives say the same as at the last call. */
  isAtRest(): boolean {
    const views = this.#options.members.view();
    const before = this.#keepalives;
    this.#keepalives = JSON.stringify([this.keepalive(), ...views.map(({ keepalive }) => keepalive)]);
    const hasMaster = Boolean(this.#options.core()?.master);
    return hasMaster && this.#keepalives === before && views.every(({ state }) => state === 'alive');
  }

  /** Returns the other instances whose keepalives arrive. */
  living(): Peer[] {
    const views = this.#options.members.view();
    return views.filter(({ state, keepalive }) => state === 'alive' && keepalive !== null).map(({ peer }) => peer);
  }

  /** Returns the name of a member, or an empty text if it is unknown. */
  nameOf(member: MemberId): string {
    const { name, stored, members } = this.#options;
    if (member === stored.identity.member) return name;
    const view = this.#viewsOf(member).find(({ keepalive }) => keepalive !== null);
    return view?.keepalive?.name ?? members.profiles.of(member)?.name ?? '';
  }

  /** Returns the time since a member's last sign of life; 0 if it is unknown. */
  silentMs(member: MemberId): number {
    const views = this.#viewsOf(member);
    return views.length === 0 ? 0 : Math.min(...views.map(({ silentMs }) => silentMs));
  }

  #masterReport(core: Core | undefined): CommitReport | undefined {
    const { commits } = this.#options;
    if (core?.role === 'master') return commits.own;
    const master = core?.master ? this.#viewsOf(core.master).find(({ state }) => state === 'alive') : undefined;
    return master && commits.of(master.peer);
  }

  #masterView({ role, master, commitIndex }: Core): MasterView | undefined {
    if (master === null) return undefined;
    if (role === 'master') return { commitIndex, unreached: [] };
    const keepalive = this.#viewsOf(master).find(({ state }) => state === 'alive')?.keepalive;
    if (!keepalive) return undefined;
    return { commitIndex: keepalive.commitIndex, unreached: this.#options.members.contacts.onlyOf(master) };
  }

  /** Returns the recent runs of a member. */
  #viewsOf(member: MemberId): MemberView[] {
    return this.#options.members.view().filter(({ peer }) => peer.incarnation.member === member);
  }
}
