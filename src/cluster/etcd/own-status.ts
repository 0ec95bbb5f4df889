import type { Incarnation } from '../consensus/identity.ts';
import type { MemberHealth } from '../engine/member-health.ts';
import { clusterStatus } from '../engine/member-status.ts';
import type { MemberWatch } from '../engine/member-watch.ts';
import type { MemberView } from '../fault-tolerance/fault-tolerance.ts';
import type { Keepalive } from '../fault-tolerance/keepalive.ts';
import { type ClusterStatus, concernsEtcd, type MemberId, type Role } from '../replicated-log.ts';
import type { Identity } from '../storage/log-store.ts';
import type { MemberTransport } from '../transport/member-transport.ts';
import type { Contact } from './contact.ts';
import type { LogEnd, Mastership } from './mastership.ts';
import type { Registration, Roster } from './roster.ts';

export interface OwnStatusOptions {
  readonly cluster: string;
  readonly name: string;
  readonly clientPort: number;
  /** The highest feature level that this program supports. */
  readonly level: number;
  readonly identity: Identity;
  readonly transport: MemberTransport;
  readonly contact: Contact;
  readonly end: LogEnd;
  readonly mastership: Mastership;
  readonly roster: Roster;
  readonly members: MemberWatch;
  readonly health: MemberHealth;
  /** The state of the tables that answer clients; undefined while there are none. */
  readonly tables: () => { readonly index: number; readonly hash: string } | undefined;
}

/** What this instance tells its clients and the other members about itself, and what it knows about the others. */
export class OwnStatus {
  /** 0 while unknown. */
  clientPort: number;
  readonly #options: OwnStatusOptions;

  constructor(options: OwnStatusOptions) {
    this.#options = options;
    this.clientPort = options.clientPort;
  }

  get role(): Role {
    const { mastership } = this.#options;
    if (this.#isCutOff || mastership.master === undefined) return 'candidate';
    return mastership.isMaster ? 'master' : 'slave';
  }

  /** Returns what the other members hear from this one. */
  keepalive(): Keepalive {
    const { name, end, tables } = this.#options;
    const { index: commitIndex, term } = end.head;
    const { index, hash } = tables() ?? { index: commitIndex, hash: '' };
    const { clientPort, role } = this;
    return { name, clientPort, role, term, commitIndex, appliedIndex: index, stateHash: hash };
  }

  /** Returns the cluster as this instance sees it. */
  ofCluster(): ClusterStatus {
    const { cluster, identity, transport, mastership, roster, members, health, level } = this.#options;
    const self = {
      ...this.keepalive(),
      cluster,
      clusterId: identity.clusterUuid,
      id: identity.member,
      host: transport.host,
      memberPort: transport.port,
      launch: members.launch,
      rules: members.rules,
      master: this.#isCutOff ? null : (mastership.master ?? null),
      byOrder: mastership.isByOrder,
      earlierCluster: members.earlierCluster(identity.clusterUuid),
      otherCluster: members.otherCluster(identity.clusterUuid),
      featureLevel: roster.level,
      supportedLevel: level,
      problems: health.own,
      quorum: QUORUM,
    };
    const profileOf = (member: MemberId) => members.profiles.of(member);
    return clusterStatus(self, roster.membership, members.view(), profileOf, (peer) => ({
      problems: health.of(peer),
      supportedLevel: roster.members.get(peer.incarnation.member)?.level,
      connection: peer.connection,
      roundTripMs: members.roundTripMs(peer),
    }));
  }

  /** Returns the name of a member, or an empty text if it is unknown. */
  nameOf(member: MemberId): string {
    const { name, identity, roster } = this.#options;
    if (member === identity.member) return name;
    return this.viewOf(member)?.keepalive?.name ?? roster.members.get(member)?.name ?? '';
  }

  /** Returns the latest run of a member, if it was heard in the last minute. */
  viewOf(member: MemberId): MemberView | undefined {
    return this.#options.members
      .view()
      .filter(({ peer }) => peer.incarnation.member === member)
      .sort((a, b) => b.peer.incarnation.boot - a.peer.incarnation.boot)[0];
  }

  isAlive(member: MemberId): boolean {
    return member === this.#options.identity.member || this.viewOf(member)?.state === 'alive';
  }

  /** True if this run has stopped responding, and would delete a challenge if it were alive. */
  mayChallenge({ member, nonce }: Incarnation): boolean {
    const registration = this.#options.roster.members.get(member);
    if (registration?.nonce !== nonce || !registration.deletesChallenges) return false;
    return this.viewOf(member)?.state === 'suspected';
  }

  /** Returns a living member whose program does not support this level. */
  livingBelow(level: number): Registration | undefined {
    return [...this.#options.roster.members.values()].find((registration) => {
      if (registration.level >= level) return false;
      const view = this.viewOf(registration.member);
      // The registration may still be that of the run before an upgrade.
      return view?.state === 'alive' && view.peer.incarnation.nonce === registration.nonce;
    });
  }

  /** Returns the members that could become the master now, the one that has applied the most first, and stalled ones last. */
  successors(): Registration[] {
    const { identity, roster, health } = this.#options;
    return (
      [...roster.members.values()]
        .filter(({ member, lease }) => member !== identity.member && lease !== undefined)
        .map((registration) => ({ registration, view: this.viewOf(registration.member) }))
        // The registration may still be that of an earlier run.
        .filter(({ registration, view }) => view?.peer.incarnation.nonce === registration.nonce)
        .filter(({ view }) => view?.state === 'alive' && health.of(view.peer).every(concernsEtcd))
        .sort((a, b) => (b.view?.keepalive?.appliedIndex ?? 0) - (a.view?.keepalive?.appliedIndex ?? 0))
        .sort((a, b) => Number(a.view!.silentMs > STALLED_MS) - Number(b.view!.silentMs > STALLED_MS))
        .map(({ registration }) => registration)
    );
  }

  /** True if etcd has been silent for so long that nobody knows who is the master, or if this instance must serve nobody. */
  get #isCutOff(): boolean {
    return this.#options.contact.lostMs > CUT_OFF_MS || this.#options.members.isReplaced;
  }
}

/** How many instances must be alive so that there can be a master: etcd's nodes elect it. */
export const QUORUM = 1;
/** After this long without a reply from etcd, the status shows no master. */
const CUT_OFF_MS = 3_000;
/** With a long election timeout, a member still counts as alive after this much silence, but makes a poor successor. */
const STALLED_MS = 400;
