// Derives the health of a cluster from its state. Pure, so that it can be tested.

import type { Cluster, Member } from '../../../../src/api/schemas.ts';

/** A member that is further behind is not merely waiting for the next message. */
export const LAGGING_ENTRIES = 1_000;

export interface ClusterHealth {
  readonly state: 'healthy' | 'degraded' | 'electing' | 'no-quorum';
  readonly voters: number;
  readonly votersAlive: number;
  /** Number of voters that must agree on a decision. */
  readonly quorum: number;
  /** Number of voters that the cluster can still lose and keep working. */
  readonly maySpare: number;
  /** The most urgent first. */
  readonly findings: readonly Finding[];
}

export type Finding =
  | { readonly kind: 'no-quorum' | 'election' | 'joining' }
  | { readonly kind: 'founding'; readonly awaited: number }
  | { readonly kind: 'diverged' | 'dead' | 'lagging' | Problem; readonly members: readonly Member[] }
  | { readonly kind: 'earlier-cluster'; readonly address: string }
  | { readonly kind: 'too-old'; readonly addresses: readonly string[] };

/** A problem that a member reports about itself. */
type Problem = (typeof PROBLEMS)[number];
const PROBLEMS = ['etcd-full', 'disk-hangs', 'not-serving', 'older-data', 'old-program', 'etcd-filling'] as const;

export function healthOf(cluster: Cluster): ClusterHealth {
  const voters = cluster.members.filter(({ voter }) => voter);
  const votersAlive = voters.filter(({ alive }) => alive).length;
  const quorum = cluster.quorum ?? Math.floor(voters.length / 2) + 1;
  const findings = findingsOf(cluster, votersAlive < quorum);
  return {
    state: stateOf(findings),
    voters: voters.length,
    votersAlive,
    quorum,
    maySpare: Math.max(0, votersAlive - quorum),
    findings,
  };
}

function findingsOf(cluster: Cluster, quorumLost: boolean): Finding[] {
  const { members, master: masterId, earlierCluster, tooOld = [], awaited = 0 } = cluster;
  const master = members.find(({ id }) => id === masterId);
  const findings: Finding[] = [];
  if (awaited > 0) findings.push({ kind: 'founding', awaited });
  else if (masterId === null && !members.some(({ voter }) => voter)) findings.push({ kind: 'joining' });
  else if (quorumLost) findings.push({ kind: 'no-quorum' });
  else if (masterId === null) findings.push({ kind: 'election' });

  const add = (kind: 'diverged' | 'dead' | 'lagging' | Problem, is: (member: Member) => boolean) => {
    const found = members.filter(is);
    if (found.length > 0) findings.push({ kind, members: found });
  };
  add('diverged', (member) => master !== undefined && differs(member, master));
  add('dead', ({ alive }) => !alive);
  for (const problem of PROBLEMS) add(problem, ({ problems }) => problems.includes(problem));
  // Learners are expected to be behind while they catch up.
  add('lagging', ({ alive, voter, lag }) => alive && voter && lag > LAGGING_ENTRIES);
  if (tooOld.length > 0) findings.push({ kind: 'too-old', addresses: tooOld });
  if (earlierCluster !== null) findings.push({ kind: 'earlier-cluster', address: earlierCluster });
  return findings;
}

/** Returns whether the member's state differs from the master's at the same log index. */
export function differs(member: Member, master: Member): boolean {
  if (member.stateHash === '' || master.stateHash === '') return false;
  return member.appliedIndex === master.appliedIndex && member.stateHash !== master.stateHash;
}

function stateOf(findings: readonly Finding[]): ClusterHealth['state'] {
  const [first] = findings;
  if (first === undefined) return 'healthy';
  if (first.kind === 'no-quorum' || first.kind === 'founding' || first.kind === 'joining') return 'no-quorum';
  return first.kind === 'election' ? 'electing' : 'degraded';
}
