import assert from 'node:assert/strict';
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { smallDisk, temporaryFolder } from '../../src/runtime/testing/storage-faults.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { announceMany } from '../harness/many-peers.ts';
import {
  runSwarmkeeper,
  SWARMKEEPER,
  type SwarmkeeperInstance,
  startSwarmkeeper,
} from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';

const LIMIT_BYTES = 200 << 20;
const MORE_THAN_FIT = 2_000_000;

/** Returns a program that runs Swarmkeeper in an imitated cgroup, so that nothing is killed. */
function limitedProgram(folder: string): string {
  const script = [
    '#!/bin/sh',
    `[ -n "$INSIDE" ] || exec env INSIDE=1 unshare --mount "$0" "$@"`,
    `mount -t tmpfs none /sys/fs/cgroup && echo ${LIMIT_BYTES} > /sys/fs/cgroup/memory.max`,
    'echo 0::/ > /sys/fs/cgroup/own && mount --bind /sys/fs/cgroup/own /proc/$$/cgroup',
    `exec '${SWARMKEEPER}' "$@"`,
  ];
  const path = join(folder, 'limited');
  writeFileSync(path, `${script.join('\n')}\n`);
  chmodSync(path, 0o755);
  return path;
}

function watchPeak(pid: number) {
  const peak = { bytes: 0, [Symbol.dispose]: () => clearInterval(timer) };
  const timer = setInterval(() => {
    const kib = /^RssAnon:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1];
    peak.bytes = Math.max(peak.bytes, Number(kib) * 1024);
  }, 20);
  return peak;
}

/** The caller watches the memory meanwhile. */
async function assertCopiesFit(full: SwarmkeeperInstance, folder: string): Promise<void> {
  const saved = await runSwarmkeeper(['backup', join(folder, 'backup'), '--tracker', `127.0.0.1:${full.clientPort}`]);
  assert.equal(saved.code, 0, saved.stderr);
  const list = await new TrackerApi(full).fetch('/stats?mode=tpbs&format=txt');
  const text = await list.text();
  assert.ok(list.ok || text.includes('too little memory left'), text.slice(0, 200));
  await using joining = await startSwarmkeeper({ network: full.network, args: ['--expect', '2'] });
  await new TrackerApi(joining).ready();
}

test('an instance warns before its memory is full, makes new peers wait, and keeps the limit for copies and at the next start', async (t) => {
  // This checks the right to mount.
  if (!smallDisk(t, '4k')) return;
  const folder = temporaryFolder();
  const args = ['--address-peers', String(MORE_THAN_FIT), '--serve-threads', '1'];
  const options = { program: limitedProgram(folder), dataDir: join(folder, 'data'), args };

  await using first = await startSwarmkeeper(options);
  const api = new TrackerApi(first);
  const stopping = new AbortController();
  const arriving = announceMany(first.clientPort, MORE_THAN_FIT, stopping.signal);
  {
    using peak = watchPeak(first.pid);
    const status = await waitFor(
      'the full memory',
      async () => {
        if (!(await api.cluster()).members[0].problems.includes('memory-full')) return undefined;
        const { stdout } = await runSwarmkeeper(['status', '--tracker', `127.0.0.1:${first.clientPort}`]);
        return stdout.includes('new ones must wait') ? stdout : undefined;
      },
      240_000,
    );
    assert.match(status, /give it more memory/);
    assert.ok((await api.metric('refused_while_full_total')) > 0);
    const search = await api.request('GET', '/api/v1/contents?search=none');
    assert.equal(search.status, 503);
    assert.match(search.body.toString(), /too little memory left to search/);
    stopping.abort();
    await assertCopiesFit(first, folder);
    t.diagnostic(`${await api.metric('peers')} peers, and a peak of ${peak.bytes >> 20} MiB`);
    assert.ok(peak.bytes < LIMIT_BYTES, `${peak.bytes} bytes`);
  }
  const answered = await arriving;
  const { stderr } = await first.stop('SIGKILL');
  assert.match(stderr, /70 % of its memory limit.*80 % of its memory limit/s);

  await using second = await startSwarmkeeper(options);
  using peak = watchPeak(second.pid);
  const again = new TrackerApi(second);
  await waitFor('the tables', async () => (await again.metric('tables_lag_entries')) === 0);
  await waitFor('all peers', async () => (await again.metric('peers')) >= answered);
  assert.ok(peak.bytes < LIMIT_BYTES, `${peak.bytes} bytes after the restart`);
});
