import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { TestUdpTracker } from '../../src/peer/discovery/trackers/testing/test-udp-tracker.ts';
import { enterPrivateNetwork, TRACKER_NAME } from '../clients/private-network.ts';
import { Stage } from '../peer/stage.ts';

const skip = enterPrivateNetwork();

test('trackers whose name server hangs hold up neither another tracker nor the end of get', { skip }, async (t) => {
  const stage = await Stage.open(t);
  await using nameServer = createSocket('udp4');
  await once(nameServer.bind(53, '127.0.0.1'), 'listening');
  const asked = once(nameServer, 'message');
  // Each look-up takes longer than the test waits. The mount is private to this process.
  await writeFile(stage.path('resolv.conf'), 'nameserver 127.0.0.1\noptions timeout:30 attempts:5\n');
  execFileSync('mount', ['--bind', stage.path('resolv.conf'), '/etc/resolv.conf']);
  await stage.write('film', 50_000);
  const { shared } = await stage.share(stage.path('film'), '--no-local-discovery');
  await using tracker = await TestUdpTracker.open();
  tracker.peers = [{ host: '127.0.0.1', port: shared[0].port }];
  const hanging = Array.from({ length: 7 }, (_, i) => `&tr=udp://old-${i}.test:6969`).join('');
  const link = `${shared[0].magnet}${hanging}&tr=udp://${TRACKER_NAME[4]}:${tracker.port}`;
  await stage.get(link, 'copy', '--no-local-discovery');
  await stage.assertSame('film', 'copy/film');
  assert.ok(await asked);
});
