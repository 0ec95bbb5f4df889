import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { EtcdNodes } from '../harness/etcd-nodes.ts';
import { missingPrograms } from '../harness/programs.ts';
import { runSwarmkeeper, startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { UdpClient } from '../harness/udp-client.ts';

const QUOTA_BYTES = 8_000_000;
const VALUE_BYTES = 200_000;
const key = Buffer.from('/another/application').toString('base64');

test('the operator is told before etcd is full, when it is, and when it has room again', {
  skip: missingPrograms('etcd'),
}, async (t) => {
  // etcd learns its size when it commits to its file.
  const etcd = await EtcdNodes.start({
    args: ['--quota-backend-bytes', String(QUOTA_BYTES), '--backend-batch-limit', '1'],
  });
  t.after(() => etcd.close());
  const [node] = etcd.nodes;
  const fill = () =>
    node.ask<{ message?: string }>('kv/put', { key, value: randomBytes(VALUE_BYTES).toString('base64') });
  for (let bytes = 0; bytes < 0.72 * QUOTA_BYTES; bytes += VALUE_BYTES) await fill();

  await using instance = await startSwarmkeeper({ args: ['--engine', 'etcd', '--etcd', node.url] });
  const api = new TrackerApi(instance);
  const logged = (line: RegExp) => instance.process.until(`${line}`, () => line.test(instance.process.stderr));
  const health = () => fetch(`${instance.url}/healthz`);
  await logged(/etcd has used 70 % of its quota: .*--auto-compaction-retention/);
  await waitFor('a healthy instance', async () => (await health()).ok);

  await waitFor('a full etcd', async () => /space exceeded/.test((await fill()).message ?? ''));
  await logged(/because etcd is full: .*alarm disarm/);
  await waitFor('the reason at /healthz', async () => /ETCD_FULL/.test(await (await health()).text()));
  const { stdout, stderr } = await runSwarmkeeper(['status', '--tracker', `127.0.0.1:${instance.clientPort}`]);
  assert.match(stdout + stderr, /etcd is full/);
  assert.equal(await api.metric('member_problem{.*problem="etcd-full"}'), 1);

  const { header } = await node.ask<{ header: { revision: string; member_id: string } }>('kv/range', { key });
  await node.ask('kv/compaction', { revision: header.revision, physical: true });
  await node.ask('maintenance/defragment', {});
  await node.ask('maintenance/alarm', { action: 'DEACTIVATE', memberID: header.member_id, alarm: 'NOSPACE' });
  await logged(/can store changes in etcd again/);
  await waitFor('a healthy instance', async () => (await health()).ok);
  await using client = await UdpClient.open('127.0.0.1', instance.clientPort);
  await client.announce({ infoHash: randomBytes(20) });
});
