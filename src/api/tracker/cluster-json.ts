import type { ClusterStatus } from '../../cluster/replicated-log.ts';
import { parseLaunch } from '../parse-launch.ts';
import { safeNumber } from '../safe-number.ts';
import type { Cluster, Member } from '../schemas.ts';
import { accessConflicts } from './access/member-rules.ts';

/**
 * Converts the cluster's status to the JSON of the API.
 * @param masterSince Unix time, milliseconds
 * @param behind from `BehindWatch`
 */
export function clusterJson(
  status: ClusterStatus,
  masterSince: number | null = null,
  behind: readonly string[] = [],
): Omit<Cluster, 'joinCommand' | 'announceUrls' | 'https'> {
  const ruleOf = (member: string | undefined) => status.members.find(({ id }) => id === member)?.commit;
  return {
    cluster: status.cluster,
    term: safeNumber(status.term),
    master: status.master ?? null,
    masterSince,
    self: status.self,
    commitIndex: safeNumber(status.commitIndex),
    earlierCluster: status.earlierCluster ?? null,
    otherCluster: status.otherCluster ?? null,
    featureLevel: status.featureLevel,
    quorum: status.quorum,
    commit: ruleOf(status.master) ?? ruleOf(status.self) ?? 'majority',
    tooOld: [...(status.tooOld ?? [])],
    awaited: status.awaited ?? 0,
    accessConflicts: accessConflicts(status),
    members: status.members.map(({ connectionNumber: _number, term: _term, rules: _rules, ...member }) => ({
      ...member,
      memberPort: member.memberPort ?? 0,
      launch: parseLaunch(member.launch),
      problems: [...(member.problems ?? [])],
      ...(status.leftOut?.includes(member.id) && { isLeftOut: true }),
      ...(behind.includes(member.id) && { isBehind: true }),
      ...unsteadyJson(status, member.id),
      supportedLevel: member.supportedLevel ?? null,
      connection: member.connection ?? null,
      roundTripMs: member.roundTripMs === undefined ? null : Math.round(member.roundTripMs * 10) / 10,
      appliedIndex: safeNumber(member.appliedIndex),
      lag: safeNumber(member.lag),
    })),
  };
}

function unsteadyJson({ unsteady = [] }: ClusterStatus, member: string): Pick<Member, 'unsteady'> {
  const voter = unsteady.find(({ id }) => id === member);
  return voter === undefined ? {} : { unsteady: { cause: voter.cause, holdMs: voter.holdMs } };
}
