// An instance meets other clusters only if they have its key. A cluster that was restored on a new machine has another key, so the
// commands on the old instance's machine look for it in the way of a client.

import { ClusterSchema, HealthSchema, type Identity, IdentitySchema } from '../../api/cluster-schemas.ts';
import { quorumOf } from '../../api/warnings/member-advice.ts';
import type { KnownCluster, OtherCluster } from '../../api/warnings/warning-types.ts';
import { isEarlier, isSuccessor } from '../../cluster/engine/cluster-uuid.ts';
import { FIXED_MEMBER_PORT, type TrackerAddress } from '../options/option-values.ts';
import { advertisedInstances } from './advertised-instances.ts';
import { askApi } from './api-client.ts';

/** Most of the addresses belong to machines that are off, and `status` waits this long for them. */
const ANSWER_MS = 500;
const QUICKLY = { timeoutMs: ANSWER_MS };

/** Returns which cluster the instance belongs to; undefined if it does not answer. */
export function identityOf(instance: TrackerAddress): Promise<Identity | undefined> {
  return askApi(instance, '/api/v1/identity', IdentitySchema, QUICKLY).catch(() => undefined);
}

/** Returns whether both instances answer, and belong to different clusters with one name. */
export async function areNamesakes(a: TrackerAddress, b: TrackerAddress): Promise<boolean> {
  const [first, second] = await Promise.all([identityOf(a), identityOf(b)]);
  if (!first?.clusterId || !second?.clusterId) return false;
  return first.cluster === second.cluster && first.clusterId !== second.clusterId;
}

function hasMajority(cluster: KnownCluster): boolean {
  return cluster.members.filter(({ voter, alive }) => voter && alive).length >= quorumOf(cluster);
}

/**
 * Returns a new cluster that has replaced this one, if the instance has not noticed that itself. That is a cluster with the same name
 * that was restored from this one; or, if this one has no majority, any later one that serves clients.
 * @param instance the one that has described the cluster
 * @param found a master that has answered a search
 */
export async function findSuccessor(
  cluster: KnownCluster,
  instance: TrackerAddress,
  found?: TrackerAddress,
): Promise<OtherCluster | undefined> {
  const { members, otherCluster: other } = cluster;
  if (other?.relation !== undefined) return undefined;
  const dead = members.filter(({ alive, address }) => !alive && address !== '');
  if (dead.length === 0 && other === null) return undefined;
  const candidates = [
    ...(found ? [found] : []),
    ...(other ? [{ host: other.address, port: instance.port }] : []),
    ...dead.map(({ address, clientPort }) => ({ host: address, port: clientPort })),
    ...(await advertisedInstances(instance.host)),
  ];
  const ownId = (await identityOf(instance))?.clusterId;
  if (!ownId) return undefined;
  const hasReplaced = async (candidate: TrackerAddress) => {
    const identity = await identityOf(candidate);
    if (identity?.cluster !== cluster.cluster || identity.clusterId === null) return false;
    if (isSuccessor(identity.clusterId, ownId)) return true;
    return !hasMajority(cluster) && isEarlier(ownId, identity.clusterId) && (await serves(candidate));
  };
  const verdicts = await Promise.all(candidates.map(hasReplaced));
  const successor = candidates[verdicts.indexOf(true)];
  if (successor === undefined) return undefined;
  if (successor.host === other?.address) return { ...other, relation: 'successor' };
  const memberPort = await memberPortOf(successor);
  return { address: successor.host, memberPort, isNamed: false, relation: 'successor', isUnmet: other === null };
}

function serves(instance: TrackerAddress): Promise<boolean> {
  return askApi(instance, '/healthz', HealthSchema, QUICKLY).then(
    () => true,
    () => false,
  );
}

/** A cluster may hide its members from other machines. */
async function memberPortOf(instance: TrackerAddress): Promise<number> {
  const cluster = await askApi(instance, '/api/v1/cluster', ClusterSchema, QUICKLY).catch(() => undefined);
  return cluster?.members.find(({ id }) => id === cluster.self)?.memberPort ?? FIXED_MEMBER_PORT;
}
