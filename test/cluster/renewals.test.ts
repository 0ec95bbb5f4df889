import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { MANY_PEERS } from '../../src/tracker/base/sizes.ts';
import { Stage, type StageMember } from '../faults/stage.ts';
import { announceMany, contentOfPeer } from '../harness/many-peers.ts';

const PEERS = MANY_PEERS + 100;
const RENEWED = 1_000;
/** An announce renews its peer after a quarter of this. */
const INTERVAL_SECONDS = 40;
/** The tracker counts whole seconds, and a slave's clock follows the log. */
const ROUNDING_MS = 3_000;

async function lastSeenOf({ api }: StageMember): Promise<number[]> {
  const contents = await Promise.all([1, 2, 3, 4, 5].map((peer) => api.content(contentOfPeer(peer))));
  return contents.map((content) => content!.peers[0].lastSeen);
}

test('the renewals of a large cluster need no log, and every instance shows them, also after kills', async () => {
  await using stage = await Stage.open({ args: ['--interval', String(INTERVAL_SECONDS)] });
  await stage.begin();
  const master = await stage.master();
  const clusterSeconds = () => master.api.metric('cluster_time_seconds');
  const passSeconds = async (seconds: number) => {
    const until = (await clusterSeconds()) + seconds;
    await waitFor('the time to pass', async () => (await clusterSeconds()) > until);
  };
  // Peers that come in the second of the takeover count as older than it.
  await passSeconds(2);
  await announceMany(master.instance.clientPort, PEERS);
  await passSeconds(INTERVAL_SECONDS / 4 + 2);

  const renewedAt = Date.now() - ROUNDING_MS;
  await announceMany(master.instance.clientPort, RENEWED);
  assert.equal(await master.api.metric('renewals_total'), RENEWED);
  assert.ok((await master.api.metric('touches_logged_total')) < RENEWED / 20);
  const allShowThem = async () => {
    for (const member of stage.alive) {
      assert.ok(Math.min(...(await lastSeenOf(member))) >= renewedAt, `at ${member.name}`);
    }
    await stage.agreed();
  };
  await allShowThem();

  // The restarted slave has lost the renewals. After the master's death, only the other slave has them.
  const slave = await stage.slave();
  await slave.kill();
  await slave.start();
  await slave.api.ready();
  await allShowThem();
  await master.kill();
  await stage.master();
  await allShowThem();
});
