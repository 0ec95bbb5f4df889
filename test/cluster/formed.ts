import type { Cluster } from '../../src/api/schemas.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { TrackerApi } from '../harness/tracker-api.ts';

/** Waits until this instance reports a master and the given number of living voters. */
export function formed(instance: { clientPort: number }, voters: number): Promise<Cluster> {
  return waitFor(`a cluster of ${voters} voters`, async () => {
    const cluster = await new TrackerApi(instance).cluster();
    const living = cluster.members.filter(({ alive, voter }) => alive && voter);
    return cluster.master !== null && living.length === voters ? cluster : undefined;
  });
}
