import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { scaled } from '../../src/runtime/testing/variants.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { loadState } from '../../src/tracker/db-manager/loading/load-state.ts';
import { readTakeovers } from '../../src/tracker/db-manager/tables/takeovers.ts';
import { ClusterClock } from '../../src/tracker/state/cluster-clock.ts';
import { TrackerState } from '../../src/tracker/state/tracker-state.ts';
import { announceContents } from '../harness/announce-contents.ts';
import { announceQuery, httpAnnounce } from '../harness/http-tracker.ts';
import { startSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash } from '../harness/udp-client.ts';
import { programOf, releasesFrom } from './releases.ts';

/** Set SWARMKEEPER_TEST_PEERS to change the number of peers. */
const PEERS = Number(process.env.SWARMKEEPER_TEST_PEERS ?? scaled({ usual: 3_000, soak: 50_000 }));

function takeoversIn(dataDir: string): number[] {
  using db = new DatabaseSync(join(dataDir, 'tracker.db'));
  return readTakeovers(db);
}

for (const release of releasesFrom('0.1.0')) {
  test(`a data folder of ${release.version} with ${PEERS} peers is opened with everything in it`, async (t) => {
    const previous = await programOf(release);
    await using folder = await temporaryFolder();
    const dataDir = folder.path;
    const contents = Array.from({ length: PEERS }, (_, i) => ({
      infoHash: new Uint8Array(randomBytes(20)),
      name: `content ${i}`,
      size: i,
    }));
    const stateOf = async (clientPort: number) => {
      const { members, self } = await new TrackerApi({ clientPort }).settled();
      return members.find(({ id }) => id === self)!.stateHash;
    };
    const old = await startSwarmkeeper({ program: previous, dataDir });
    let before: string;
    try {
      await announceContents(old.clientPort, contents);
      // The reply to this announce proves that all others are committed, even those that were announced again.
      await httpAnnounce(old.clientPort, announceQuery(newInfoHash(), 1));
      before = await stateOf(old.clientPort);
    } finally {
      assert.equal((await old.stop()).code, 0);
    }

    const earlierTakeovers = takeoversIn(dataDir);

    const startedAt = performance.now();
    await using upgraded = await startSwarmkeeper({ dataDir });
    t.diagnostic(`the upgraded instance listens after ${Math.round(performance.now() - startedAt)} ms`);
    const stored = new TrackerState(new ClusterClock());
    await waitFor('the takeover in the tables', () => {
      stored.reset();
      loadState(join(dataDir, 'tracker.db'), stored);
      return stored.renewsInMemory;
    });
    assert.equal(await stateOf(upgraded.clientPort), stored.stateHash);
    // The upgraded instance has changed nothing but the takeovers. Releases before level 5 have none.
    stored.takeovers = earlierTakeovers;
    assert.equal(stored.stateHash, before);
    const api = new TrackerApi(upgraded);
    for (const { infoHash, name, size } of [contents[0], contents[PEERS - 1]]) {
      const content = await api.content(infoHash);
      assert.deepEqual([content?.name, content?.size, content?.seeders], [name, size, 1]);
    }
  });
}
