import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OPERATOR_TOKEN } from '../../../test/harness/memory-tracker.ts';
import { testNetwork } from '../../../test/harness/test-network.ts';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { DEFAULTS } from '../../tracker/base/configuration.ts';
import { startTracker } from '../../tracker/start-tracker.ts';
import { operatorsAppOf } from '../testing/test-app.ts';
import { startingRules } from './access/cluster-rules.ts';

const HOST = '127.0.0.1';
const NAME = 'a'.repeat(20);

test('a request that needs a thread of a stopping instance is told to try elsewhere', async (t) => {
  const { cluster, memberGroup } = testNetwork();
  const folder = temporaryFolder();
  const tracker = await startTracker({
    ...DEFAULTS,
    member: {
      ...DEFAULTS.member,
      cluster,
      name: 'one',
      folder,
      rules: startingRules({}, OPERATOR_TOKEN, folder),
      network: { transport: 'lan', host: HOST, port: 0, group: memberGroup },
    },
    listening: { ...DEFAULTS.listening, hosts: [HOST], port: 0 },
  });
  t.after(() => tracker.close());
  await waitFor('the instance to serve', () => !tracker.obstacle());
  await using app = await operatorsAppOf(tracker);
  await tracker.close();

  for (const url of [
    `/announce?info_hash=${NAME}&peer_id=${NAME}&port=1&left=1`,
    `/scrape?info_hash=${NAME}`,
    '/api/v1/contents',
    '/api/v1/contents?search=film',
    `/api/v1/contents/${'a'.repeat(40)}`,
    '/api/v1/admission?list=deny',
    '/api/v1/backup',
  ]) {
    const reply = await app.inject(url);
    assert.equal(reply.statusCode, 503, `${url}: ${reply.body}`);
  }
});
