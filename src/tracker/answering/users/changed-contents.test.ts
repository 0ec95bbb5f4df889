import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ADMISSION_ALLOW, ADMISSION_DENY, ADMISSION_OPEN } from '../../base/log/operations.ts';
import { hexOfText } from '../../base/log/reports.ts';
import { loadUsers } from '../../db-manager/loading/load-users.ts';
import { ClusterClock } from '../../state/cluster-clock.ts';
import { TrackerState } from '../../state/tracker-state.ts';
import { StateHash } from '../../swarms/state-hash.ts';
import { SwarmTable } from '../../swarms/swarm-table.ts';
import { ANSWERED, privateCluster } from '../../testing/private-cluster.ts';
import { TEST_LIMITS } from '../../testing/test-cluster.ts';

const [A, B, C] = ['a', 'b', 'c'].map((letter) => letter.repeat(20));
const [SHA1_A, SHA1_B, SHA1_C] = [A, B, C].map(hexOfText);
const MODES = { open: ADMISSION_OPEN, allow: ADMISSION_ALLOW, deny: ADMISSION_DENY };

describe('a removed content', () => {
  for (const [name, mode] of Object.entries(MODES)) {
    it(`is refused by both hashes in the mode ${name}, until it is registered again`, async (t) => {
      const { cluster, change, ask } = await privateCluster(t);
      for (const { state } of cluster.instances) state.admission.mode = mode;
      await change({ contents: [{ sha1: SHA1_A, secondHash: SHA1_B }, { sha1: SHA1_C }] });
      for (const [removalReason, refusal] of [
        ['Dupe', /:unregistered torrent: Dupee$/],
        [undefined, /:unregistered torrente$/],
      ] as const) {
        await change({ removeContents: [SHA1_A], removalReason });
        for (const info_hash of [A, B]) {
          assert.match(await ask({ info_hash }), refusal);
          assert.match(await ask({ info_hash }, 'scrape'), refusal);
        }
        assert.match(await ask({ info_hash: C }), ANSWERED);
        await change({ contents: [{ sha1: SHA1_A }] });
        for (const info_hash of [A, B]) assert.match(await ask({ info_hash }), ANSWERED);
      }
    });
  }

  it('has no peers in a scrape of several contents, and does not fail the others', async (t) => {
    const { change, ask } = await privateCluster(t);
    for (const info_hash of [A, C]) await ask({ info_hash });
    await change({ removeContents: [SHA1_A] });
    const reply = await ask({ info_hash: `${A}&info_hash=${C}` }, 'scrape');
    assert.match(reply, RegExp(`${A}d8:completei0e10:downloadedi0e10:incompletei0e.*${C}.*incompletei1e`));
  });

  it('is served again as the second hash of a registered content', async (t) => {
    const { tables, change, ask } = await privateCluster(t);
    await change({ removeContents: [SHA1_B] });
    await change({ contents: [{ sha1: SHA1_A, secondHash: SHA1_B }] });
    assert.match(await ask({ info_hash: B }), ANSWERED);
    const { contents } = await tables.ask('factors', { limit: 9 });
    assert.deepEqual(contents, [{ sha1: SHA1_A, uploadFactor: 1, downloadFactor: 1, secondHash: SHA1_B }]);
  });
});

describe('a factor that a change leaves out', () => {
  it('keeps its value, also if two changes pass through a slave at the same time', async (t) => {
    const { tables, change } = await privateCluster(t);
    await Promise.all([
      change({ contents: [{ sha1: SHA1_A, uploadFactor: 2 }] }),
      change({ contents: [{ sha1: SHA1_A, downloadFactor: 0 }] }),
    ]);
    await change({ contents: [{ sha1: SHA1_A }] });
    const { contents } = await tables.ask('factors', { limit: 9 });
    assert.deepEqual(contents, [{ sha1: SHA1_A, uploadFactor: 2, downloadFactor: 0, secondHash: null }]);
  });

  it('keeps its value for the site, a user, and a user in a content', async (t) => {
    const { tables, change } = await privateCluster(t);
    for (const factor of [{ uploadFactor: 2 }, { downloadFactor: 0 }]) {
      await change({
        site: factor,
        users: [{ id: 'ann', ...factor }],
        totals: [{ user: 'ann', sha1: SHA1_A, ...factor }],
      });
    }
    const user = await tables.ask('user', 'ann', { limit: 9 });
    for (const owner of [await tables.ask('site'), user, user?.totals[0]]) {
      assert.partialDeepStrictEqual(owner, { uploadFactor: 2, downloadFactor: 0 });
    }
  });
});

it('an instance that loads the tables has the same removals, factors and hash as one that applied the log', async (t) => {
  const { tables, slave, change } = await privateCluster(t);
  await change({
    contents: [
      { sha1: SHA1_A, secondHash: SHA1_B },
      { sha1: SHA1_C, uploadFactor: 3 },
    ],
  });
  await change({ removeContents: [SHA1_A] });
  const loaded = new TrackerState(new ClusterClock(), new SwarmTable(TEST_LIMITS));
  Array.from(loadUsers(tables.parts.db, loaded.users, 0));
  const admitted = () => [A, B, C].map((hash) => loaded.admission.admits(wordsOf(hash), 0));
  assert.deepEqual(admitted(), [false, false, true]);
  assert.deepEqual(loaded.users.contents.factorsOf(C), { uploadFactor: 3, downloadFactor: 1 });
  assert.equal(StateHash.ofAll([loaded.users.hash]), StateHash.ofAll([slave.state.users.hash]));
  loaded.reset();
  assert.deepEqual(admitted(), [true, true, true], 'a snapshot replaces the removals');
});

function wordsOf(infoHash: string): Int32Array {
  return new Int32Array(new TextEncoder().encode(infoHash).buffer);
}
