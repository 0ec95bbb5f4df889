import { majority } from '../../cluster/consensus/quorum.ts';
import type { ClusterStatus } from '../../cluster/replicated-log.ts';
import type { Cluster } from '../schemas.ts';
import { clusterJson } from '../tracker/cluster-json.ts';

/** Returns what the API would say about a made-up status. */
export function testClusterJson(status: ClusterStatus): Cluster {
  const quorum = majority(status.members.filter(({ voter }) => voter).length);
  return { ...clusterJson({ ...status, quorum }), joinCommand: 'swarmkeeper tracker --name new', announceUrls: [] };
}
