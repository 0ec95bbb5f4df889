// Derives the health of a cluster from its state. Pure, so that it can be tested.

import type { Cluster, Member } from '../../../../src/api/schemas.ts';
import { warningsOf } from '../../../../src/api/warnings/cluster-warnings.ts';
import type { ClusterWarning } from '../../../../src/api/warnings/warning-types.ts';

export interface ClusterHealth {
  readonly state: 'healthy' | 'degraded' | 'electing' | 'no-quorum';
  readonly voters: number;
  readonly votersAlive: number;
  /** Number of voters that must agree on a decision. */
  readonly quorum: number;
  /** Number of voters that the cluster can still lose and keep working. */
  readonly maySpare: number;
  /** The most urgent first. */
  readonly warnings: readonly ClusterWarning[];
}

export function healthOf(cluster: Cluster): ClusterHealth {
  const voters = cluster.members.filter(({ voter }) => voter);
  const votersAlive = voters.filter(({ alive }) => alive).length;
  const { quorum } = cluster;
  const warnings = warningsOf(cluster);
  return {
    state: stateOf(warnings, votersAlive >= quorum),
    voters: voters.length,
    votersAlive,
    quorum,
    maySpare: Math.max(0, votersAlive - quorum),
    warnings,
  };
}

/** Says which rule is in force, and who must store a change now. */
export function commitRuleText(cluster: Cluster): string {
  // With etcd, no member reports a rule. With Raft, at least the answering one does.
  if (cluster.members.every(({ commit }) => commit === undefined)) return 'Commit rule: a majority of etcd must agree';
  const voters = cluster.members.filter(({ voter }) => voter);
  if (cluster.commit !== 'all') return `Commit rule majority: ${cluster.quorum} of ${voters.length} must agree`;
  const leftOut = voters.filter(({ isLeftOut }) => isLeftOut).map(({ name, id }) => name || id);
  const text = 'Commit rule all: every voter must agree';
  return leftOut.length === 0 ? text : `${text}, except ${leftOut.join(', ')}`;
}

/** Returns whether the member's state differs from the master's at the same log index. */
export function differs(member: Member, master: Member): boolean {
  if (member.stateHash === '' || master.stateHash === '') return false;
  return member.appliedIndex === master.appliedIndex && member.stateHash !== master.stateHash;
}

function stateOf(warnings: readonly ClusterWarning[], hasMajority: boolean): ClusterHealth['state'] {
  // A missing seeder is no fault of the cluster.
  const first = warnings.find(({ kind }) => kind !== 'unseeded');
  if (first === undefined) return 'healthy';
  if (first.kind === 'no-quorum' || first.kind === 'founding' || first.kind === 'joining') return 'no-quorum';
  if (first.kind === 'replaced' && !hasMajority) return 'no-quorum';
  return first.kind === 'election' ? 'electing' : 'degraded';
}
