import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { startCluster } from '../harness/start-cluster.ts';
import { TrackerApi } from '../harness/tracker-api.ts';

const skip = process.platform !== 'linux' && 'reads /proc';
/** A slave hears 20 heartbeats and 20 keepalives per second, and a few reports. A timer of 10 ms would add 100. */
const MOST_WAKE_UPS_PER_SECOND = 100;

/** Returns how often the log thread has gone to sleep. */
function wakeUps(pid: number): number {
  const threads = globSync(`/proc/${pid}/task/*/status`).map((path) => readFileSync(path, 'latin1'));
  const log = threads.find((status) => status.startsWith('Name:\tsk-log\n'));
  return Number(/^voluntary_ctxt_switches:\s+(\d+)/m.exec(log!)![1]);
}

test('an idle slave wakes only for messages, and its log needs no sync', { skip }, async () => {
  await using cluster = await startCluster();
  const [slave] = await cluster.slaves();
  const api = new TrackerApi(slave);
  await api.settled();
  await cluster.agree();
  const syncs = await api.metric('disk_sync_seconds_count');
  const beganAt = performance.now();
  const before = wakeUps(slave.pid);
  await sleep(3_000);
  const perSecond = ((wakeUps(slave.pid) - before) * 1_000) / (performance.now() - beganAt);
  assert.ok(perSecond < MOST_WAKE_UPS_PER_SECOND, `${perSecond} wake-ups per second`);
  assert.ok(syncs > 0);
  assert.equal(await api.metric('disk_sync_seconds_count'), syncs);
});
