import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inspect } from 'node:util';
import { testNetwork } from '../../test/harness/test-network.ts';
import { appOf } from '../api/testing/test-app.ts';
import { formatMemberKey, generateMemberKey } from '../cluster/transport/member-key.ts';
import { temporaryFolder } from '../runtime/testing/storage-faults.ts';
import { DEFAULTS } from './base/configuration.ts';
import { startTracker } from './start-tracker.ts';

test('the API learns that an instance has keys, but never the keys', async (t) => {
  const { cluster, memberGroup } = testNetwork();
  const keys = { key: generateMemberKey(), secondKey: generateMemberKey() };
  const network = { transport: 'lan', host: '127.0.0.1', port: 0, group: memberGroup } as const;
  const tracker = await startTracker({
    ...DEFAULTS,
    keys,
    member: { ...DEFAULTS.member, cluster, name: 'one', folder: temporaryFolder(), network },
    listening: { ...DEFAULTS.listening, hosts: [network.host], port: 0 },
  });
  t.after(() => tracker.close());
  assert.doesNotMatch(inspect(tracker.settings, { depth: null }), /KeyObject|https/);

  await using app = await appOf(tracker);
  const reply = await app.inject({ url: '/api/v1/settings', headers: { host: '127.0.0.1' } });
  assert.equal(reply.json().key, true);
  assert.match(reply.json().joinCommand, / --key-file FILE /);
  for (const key of Object.values(keys)) assert.ok(!reply.body.includes(formatMemberKey(key).trim()));
});
