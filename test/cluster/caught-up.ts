import assert from 'node:assert/strict';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import type { TestCluster } from '../harness/start-cluster.ts';
import type { SwarmkeeperInstance } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { OpenClient } from './open-client.ts';

/** A datagram that is shorter than any request. */
const MALFORMED = new Uint8Array(8);

/**
 * Waits until the instances have handled every earlier datagram and sent their replies. The thread that answers clients reads its
 * sockets in turn. So once it has counted two more malformed datagrams, it has finished everything that arrived before them. This
 * also works without a master.
 */
export async function caughtUp(instances: readonly SwarmkeeperInstance[]): Promise<void> {
  await using client = await OpenClient.open();
  await Promise.all(
    instances.map(async (instance) => {
      const api = new TrackerApi(instance);
      for (let turn = 0; turn < 2; turn++) {
        const before = await api.metric('udp_malformed_total');
        await client.send({ host: '127.0.0.1', port: instance.clientPort }, MALFORMED);
        await waitFor(
          'the malformed datagram to be counted',
          async () => (await api.metric('udp_malformed_total')) > before,
        );
      }
    }),
  );
}

/** Stops all living instances at the same time, and checks that each exited cleanly and logged nothing. */
export async function stopAll(cluster: TestCluster): Promise<void> {
  const ended = await Promise.all(cluster.living.map((instance) => instance.stop()));
  for (const { code, signal, stderr } of ended) {
    assert.deepEqual({ code, signal }, { code: 0, signal: null }, stderr);
    assert.equal(stderr, '');
  }
}
