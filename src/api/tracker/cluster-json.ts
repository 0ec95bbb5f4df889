import type { ClusterStatus } from '../../cluster/replicated-log.ts';
import { safeNumber } from '../safe-number.ts';
import type { Cluster } from '../schemas.ts';

/**
 * Converts the cluster's status to the JSON of the API.
 * @param masterSince Unix time, milliseconds
 */
export function clusterJson(status: ClusterStatus, masterSince: number | null = null): Cluster {
  return {
    cluster: status.cluster,
    term: safeNumber(status.term),
    master: status.master ?? null,
    masterSince,
    self: status.self,
    commitIndex: safeNumber(status.commitIndex),
    earlierCluster: status.earlierCluster ?? null,
    featureLevel: status.featureLevel,
    ...(status.quorum !== undefined && { quorum: status.quorum }),
    tooOld: [...(status.tooOld ?? [])],
    awaited: status.awaited ?? 0,
    members: status.members.map(({ connectionNumber: _number, term: _term, ...member }) => ({
      ...member,
      problems: [...(member.problems ?? [])],
      supportedLevel: member.supportedLevel ?? null,
      connection: member.connection ?? null,
      roundTripMs: member.roundTripMs === undefined ? null : Math.round(member.roundTripMs * 10) / 10,
      appliedIndex: safeNumber(member.appliedIndex),
      lag: safeNumber(member.lag),
    })),
  };
}
