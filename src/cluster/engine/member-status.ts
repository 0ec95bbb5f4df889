import type { CommitRule } from '../consensus/commit-rule.ts';
import type { Role } from '../consensus/effects.ts';
import type { MemberId } from '../consensus/identity.ts';
import { isVoter, type Membership } from '../consensus/membership.ts';
import { majority } from '../consensus/quorum.ts';
import type { UnsteadyVoter } from '../consensus/voter-record.ts';
import type { MemberView } from '../fault-tolerance/fault-tolerance.ts';
import type { ClusterStatus, MemberConnection, MemberProblem, MemberStatus, OtherCluster } from '../replicated-log.ts';
import type { Peer } from '../transport/member-transport.ts';
import type { MemberProfile } from './profile-codec.ts';

/** What this instance knows about itself. */
export interface SelfView {
  readonly cluster: string;
  readonly clusterId?: string | undefined;
  readonly id: MemberId;
  readonly name: string;
  readonly host: string;
  readonly clientPort: number;
  readonly memberPort: number;
  readonly launch: string | undefined;
  readonly rules: string | undefined;
  readonly role: Role;
  readonly term: number;
  readonly master: MemberId | null;
  readonly byOrder: boolean;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly stateHash: string;
  readonly earlierCluster: string | undefined;
  readonly otherCluster: OtherCluster | undefined;
  readonly featureLevel: number;
  readonly supportedLevel: number;
  readonly problems: readonly MemberProblem[];
  /** See `MemberStatus.commit`. */
  readonly commit?: CommitRule;
  /** See `ClusterStatus.leftOut`. */
  readonly leftOut?: readonly MemberId[];
  /** See `ClusterStatus.unsteady`. */
  readonly unsteady?: readonly UnsteadyVoter[];
  /** See `ClusterStatus.quorum`. Default: a majority. */
  readonly quorum?: number;
  /** See `ClusterStatus.tooOld`. */
  readonly tooOld?: readonly string[];
  /** See `ClusterStatus.awaited`. */
  readonly awaited?: number;
  /** See `ClusterStatus.isJoining`. */
  readonly isJoining?: boolean;
}

/** What this instance knows about a living one beside its keepalives. */
export interface MemberReport {
  readonly problems: readonly MemberProblem[];
  readonly supportedLevel: number | undefined;
  readonly commit?: CommitRule;
  readonly connection: MemberConnection;
  readonly roundTripMs: number | undefined;
}

/** Returns the cluster as this instance sees it: the members according to its log, and the latest report of each. */
export function clusterStatus(
  self: SelfView,
  membership: Membership,
  views: readonly MemberView[],
  profileOf: (member: MemberId) => MemberProfile | undefined,
  reportOf: (peer: Peer) => MemberReport,
): ClusterStatus {
  const latest = new Map<MemberId, MemberView>();
  for (const view of views) {
    const { member } = view.peer.incarnation;
    const known = latest.get(member);
    if (known === undefined || isNewer(view, known)) latest.set(member, view);
  }
  const ids = [...new Set([self.id, ...membership.voters, ...membership.learners])].sort();
  return {
    cluster: self.cluster,
    clusterId: self.clusterId,
    term: BigInt(self.term),
    role: self.role,
    master: self.master ?? undefined,
    byOrder: self.byOrder,
    self: self.id,
    commitIndex: BigInt(self.commitIndex),
    earlierCluster: self.earlierCluster,
    otherCluster: self.otherCluster,
    featureLevel: self.featureLevel,
    quorum: self.quorum ?? majority(membership.voters.length),
    tooOld: self.tooOld ?? [],
    awaited: self.awaited ?? 0,
    isJoining: self.isJoining ?? false,
    leftOut: self.leftOut ?? [],
    unsteady: self.unsteady ?? [],
    members: ids.map((id) =>
      id === self.id
        ? ownStatus(self, isVoter(membership, id))
        : otherStatus(self, id, isVoter(membership, id), latest.get(id), profileOf(id), reportOf),
    ),
  };
}

function ownStatus(self: SelfView, voter: boolean): MemberStatus {
  return {
    id: self.id,
    name: self.name,
    address: self.host,
    clientPort: self.clientPort,
    memberPort: self.memberPort,
    launch: self.launch,
    rules: self.rules,
    role: self.role,
    voter,
    alive: true,
    lastKeepaliveMs: 0,
    appliedIndex: BigInt(self.appliedIndex),
    lag: BigInt(Math.max(0, self.commitIndex - self.appliedIndex)),
    stateHash: self.stateHash,
    problems: self.problems,
    commit: self.commit,
    supportedLevel: self.supportedLevel,
  };
}

function otherStatus(
  self: SelfView,
  id: MemberId,
  voter: boolean,
  view: MemberView | undefined,
  profile: MemberProfile | undefined,
  reportOf: (peer: Peer) => MemberReport,
): MemberStatus {
  const keepalive = view?.keepalive;
  const alive = view?.state === 'alive';
  const appliedIndex = keepalive?.appliedIndex ?? 0;
  return {
    id,
    name: keepalive?.name ?? profile?.name ?? '',
    address: view?.peer.host ?? profile?.address ?? '',
    clientPort: keepalive?.clientPort ?? profile?.clientPort ?? 0,
    memberPort: view?.peer.port ?? profile?.memberPort ?? 0,
    launch: profile?.launch,
    rules: profile?.rules,
    // The last keepalive of a dead master no longer shows its role.
    role: id === self.master ? 'master' : restingRole(alive ? keepalive?.role : undefined, voter),
    voter,
    alive,
    left: !alive && view?.left === true,
    term: keepalive ? BigInt(keepalive.term) : undefined,
    connectionNumber: view?.connectionNumber,
    lastKeepaliveMs: view === undefined ? UNHEARD_MS : Math.round(view.silentMs),
    appliedIndex: BigInt(appliedIndex),
    lag: BigInt(Math.max(0, self.commitIndex - appliedIndex)),
    stateHash: keepalive?.stateHash ?? '',
    ...(alive ? reportOf(view.peer) : { problems: [], supportedLevel: undefined }),
  };
}

function restingRole(said: Role | undefined, voter: boolean): Role {
  return said === 'candidate' ? said : voter ? 'slave' : 'learner';
}

/** `lastKeepaliveMs` of a member that this instance has not heard in the last minute. */
export const UNHEARD_MS = Number.MAX_SAFE_INTEGER;

function isNewer(view: MemberView, than: MemberView): boolean {
  if ((view.state === 'alive') !== (than.state === 'alive')) return view.state === 'alive';
  return view.peer.incarnation.boot >= than.peer.incarnation.boot;
}
