import assert from 'node:assert/strict';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { describe, test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { startCluster } from '../harness/start-cluster.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash, UdpClient } from '../harness/udp-client.ts';
import { OpenClient } from './open-client.ts';
import { sharedCluster } from './shared-cluster.ts';

async function ask(instance, path) {
  const reply = await new TrackerApi(instance).fetch(`/api/v1/${path}`);
  assert.equal(reply.status, 200);
  return await reply.json();
}

/** Makes changes without a pause, so that the instances are not at the same log entry. */
async function whileBusy(master, work) {
  await using client = await UdpClient.open('127.0.0.1', master.clientPort);
  let isDone = false;
  const load = async () => {
    while (!isDone) await client.announce({ infoHash: newInfoHash() });
  };
  const stop = () => {
    isDone = true;
  };
  await Promise.all([load(), work().finally(stop)]);
}

/** Returns the first comparison that covers both other members. */
function compared(instance) {
  return waitFor('a comparison with both others', async () => {
    const data = (await ask(instance, 'cluster/agreement')).members.map((member) => member.data);
    return data.length === 2 && !data.includes('unknown') && data.sort();
  });
}

describe('looking into a cluster', () => {
  const shared = sharedCluster();

  test('a slave tells that all received a multicast announce, the master alone replied, and all stored it', async () => {
    const cluster = shared();
    const [slave] = await cluster.slaves();
    await using client = await OpenClient.open();
    const { connectionId } = (await client.connect(cluster.group)).reply;
    await client.announce(cluster.group, { connectionId, infoHash: newInfoHash() });
    const { master, commitIndex } = await ask(await cluster.master(), 'cluster');
    const members = await waitFor('all to have heard and stored the announce', async () => {
      const { members } = await ask(slave, 'cluster/activity');
      const isDone = (each) =>
        each.multicastRequests >= 2 && Math.min(each.readyIndex, each.commitIndex) >= commitIndex;
      return members.filter(isDone).length === 3 && members;
    });
    for (const { id, multicastReplies, prepareIndex, readyIndex } of members) {
      assert.equal(multicastReplies, id === master ? client.heard.length : 0);
      assert.ok(prepareIndex >= readyIndex);
    }
  });

  test('the rows are those of the SQLite file, and a wrong cursor is refused', async () => {
    const [slave] = await shared().slaves();
    for (const table of ['PEER_INFO', 'CONTENTS']) {
      const { columns, rows } = await waitFor('a row', async () => {
        const page = await ask(slave, `tables/${table}`);
        return page.rows.length > 0 && page;
      });
      using db = new DatabaseSync(join(slave.dataDir, 'tracker.db'), { readOnly: true });
      const stored = db.prepare(`SELECT * FROM ${table}`).all();
      assert.deepEqual(columns, Object.keys(stored[0]));
      assert.deepEqual(
        rows,
        stored.map((row) => Object.values(row).map(String)),
      );
      assert.equal((await new TrackerApi(slave).fetch(`/api/v1/tables/${table}?after=1:2:3`)).status, 400);
    }
  });

  test('busy instances agree, until one of them loads a file that was altered', async () => {
    // The master warns of the altered instance at its next regular comparison, and a shared cluster must log nothing.
    await using cluster = await startCluster();
    const master = await cluster.master();
    await whileBusy(master, async () => {
      for (const instance of cluster.instances) assert.deepEqual(await compared(instance), ['same', 'same']);
    });
    const [slave] = await cluster.slaves();
    await waitFor('a row to alter', async () => (await ask(slave, 'tables/CONTENTS')).rows.length > 0);
    await slave.stop();
    {
      using db = new DatabaseSync(join(slave.dataDir, 'tracker.db'));
      assert.ok(db.prepare('UPDATE CONTENTS SET "left" = 0').run().changes > 0);
    }
    const altered = await cluster.restart(cluster.instances.indexOf(slave));
    await whileBusy(master, async () => {
      assert.deepEqual(await compared(altered), ['different', 'different']);
      await waitFor(
        'the master to hear the new hash',
        async () => (await compared(master)).join() === 'different,same',
      );
    });
  });
});
