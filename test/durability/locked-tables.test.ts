import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { announceContents } from '../harness/announce-contents.ts';
import { type SwarmkeeperInstance, startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash } from '../harness/udp-client.ts';

const WARNING = /another program has locked .*tracker\.db/;

function share({ clientPort }: SwarmkeeperInstance, name: string) {
  return announceContents(clientPort, [{ infoHash: newInfoHash(), name, size: 1 }]);
}

async function namesAt(tracker: SwarmkeeperInstance) {
  return (await new TrackerApi(tracker).contents()).map(({ name }) => name).sort();
}

test('an instance answers, stops and starts while another program locks its tables, and loses nothing', async () => {
  await using first = await startSwarmkeeper();
  using tool = new DatabaseSync(join(first.dataDir, 'tracker.db'), { timeout: 10_000 });
  tool.exec('BEGIN IMMEDIATE');
  await share(first, 'one');
  assert.deepEqual(await namesAt(first), ['one']);
  const ended = await first.stop();
  assert.equal(ended.code, 0);
  assert.match(ended.stderr, WARNING);
  assert.doesNotMatch(ended.stderr, /another instance|disk/);

  await using second = await startSwarmkeeper({ dataDir: first.dataDir, network: first.network });
  await share(second, 'two');
  assert.deepEqual(await namesAt(second), ['one', 'two']);
  tool.exec('ROLLBACK');
  await waitFor('the tables to catch up', () => tool.prepare('SELECT name FROM SWARM').all().length === 2);
});

test('a program that closes the tables after a backup does not delete their WAL', async () => {
  await using tracker = await startSwarmkeeper();
  const backup = await new TrackerApi(tracker).fetch('/api/v1/backup');
  assert.equal(backup.status, 200);
  await backup.arrayBuffer();
  const path = join(tracker.dataDir, 'tracker.db');
  const tool = new DatabaseSync(path);
  tool.exec('SELECT * FROM META');
  tool.close();
  assert.ok(existsSync(`${path}-wal`));
});
