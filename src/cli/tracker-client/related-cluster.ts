// An instance meets other clusters only if they have its key. A cluster that was restored on a new machine has another key, so the
// commands look for related clusters as a client would.

import { ClusterSchema, HealthSchema, type Identity, IdentitySchema } from '../../api/cluster-schemas.ts';
import { hasMajority } from '../../api/warnings/member-advice.ts';
import type { KnownCluster, OtherCluster } from '../../api/warnings/warning-types.ts';
import { isEarlier, isSuccessor } from '../../cluster/engine/cluster-uuid.ts';
import { isLoopback } from '../../net/address.ts';
import { FIXED_MEMBER_PORT, type TrackerAddress } from '../options/option-values.ts';
import { printError } from '../terminal/output.ts';
import type { AdvertisedInstances } from './advertised-instances.ts';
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

/**
 * Returns a cluster with the same name that has replaced this one, or else one that this one has replaced; undefined if the instance has
 * noticed that itself. A cluster replaces the one from which it was restored. While it serves clients, it also replaces an earlier one
 * without a majority.
 * @param instance the one on this machine that has described the cluster
 * @param found a master that has answered a search
 */
export async function findRelatedCluster(
  cluster: KnownCluster,
  instance: TrackerAddress,
  advertised: AdvertisedInstances,
  found?: TrackerAddress,
): Promise<OtherCluster | undefined> {
  const { members, otherCluster: other } = cluster;
  if (other?.relation !== undefined) return undefined;
  const dead = members.filter(({ alive, address }) => !alive && address !== '');
  const candidates = [
    ...(found ? [found] : []),
    ...(other ? [{ host: other.address, port: instance.port }] : []),
    ...dead.map(({ address, clientPort }) => ({ host: address, port: clientPort })),
    ...(isLoopback(instance.host) ? [] : await advertised()),
  ];
  const ownId = candidates.length > 0 ? (await identityOf(instance))?.clusterId : undefined;
  if (!ownId) return undefined;
  const examine = async (candidate: TrackerAddress): Promise<RelatedCluster[]> => {
    const identity = await identityOf(candidate);
    if (identity?.cluster !== cluster.cluster || identity.clusterId === null) return [];
    const { clusterId } = identity;
    if (isSuccessor(ownId, clusterId)) return [{ candidate, clusterId, relation: 'predecessor' }];
    const isLater = !hasMajority(cluster) && isEarlier(ownId, clusterId);
    const hasReplaced = isSuccessor(clusterId, ownId) || (isLater && (await serves(candidate)));
    return hasReplaced ? [{ candidate, clusterId, relation: 'successor' }] : [];
  };
  const related = (await Promise.all(candidates.map(examine))).flat();
  const [newest] = related.sort(
    (a, b) => Number(isEarlier(a.clusterId, b.clusterId)) - Number(isEarlier(b.clusterId, a.clusterId)),
  );
  if (newest === undefined) return undefined;
  const { candidate, clusterId, relation } = newest;
  if (candidate.host === other?.address) return { ...other, clusterId, relation };
  const memberPort = await memberPortOf(candidate);
  return { address: candidate.host, memberPort, isNamed: false, clusterId, relation, isUnmet: other === null };
}

interface RelatedCluster {
  readonly candidate: TrackerAddress;
  readonly clusterId: string;
  readonly relation: 'successor' | 'predecessor';
}

/** Warns if the cluster of this machine's instance has been replaced. Its changes and backups are then of little use. */
export async function warnIfReplaced(
  instance: TrackerAddress,
  advertised: AdvertisedInstances,
  found: TrackerAddress,
): Promise<void> {
  // An instance may show its cluster only to the holders of a token.
  const cluster = await askApi(instance, '/api/v1/cluster', ClusterSchema).catch(() => undefined);
  const other = cluster && ((await findRelatedCluster(cluster, instance, advertised, found)) ?? cluster.otherCluster);
  if (other?.relation !== 'successor') return;
  printError(
    `warning: this command uses the old cluster on this machine, although a new one runs at ${other.address}; see \`swarmkeeper status\``,
  );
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
