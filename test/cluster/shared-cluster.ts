import { after, before } from 'node:test';
import { type ClusterOptions, startCluster, type TestCluster } from '../harness/start-cluster.ts';
import { stopAll } from './caught-up.ts';

/**
 * Starts one cluster for all tests of a suite. In the end, its living instances must stop cleanly and must have logged nothing.
 * @returns a function that gives the cluster once the tests run
 */
export function sharedCluster(options?: ClusterOptions): () => TestCluster {
  let started: TestCluster | undefined;
  before(async () => {
    started = await startCluster(options);
  });
  after(async () => {
    await using ending = started;
    if (ending) await stopAll(ending);
  });
  return () => started!;
}
