import assert from 'node:assert/strict';
import { openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { acceptDescriptors } from '../../../test/harness/accept-descriptors.ts';
import { MemoryTracker } from '../../../test/harness/memory-tracker.ts';
import { listenTo } from '../../../test/harness/server-sent-events.ts';
import { Logger, SILENT } from '../../runtime/logger.ts';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { SAMPLE_MS } from '../event-limits.ts';
import { ClusterSchema } from '../schemas.ts';
import { AS_OPERATOR } from '../testing/test-app.ts';
import { API_DEFAULTS } from './api-settings.ts';
import { startApi } from './server.ts';

const linuxOnly = { skip: process.platform !== 'linux' && 'descriptors are handed over on Linux only' };

test(
  'serves the connections that the tracker hands over until it is closed, and logs no requests',
  linuxOnly,
  async () => {
    const log = join(temporaryFolder(), 'log');
    const logger = new Logger({ level: 'trace', format: 'json', fd: openSync(log, 'a') });
    const tracker = new MemoryTracker();
    const api = await startApi(tracker, { ...API_DEFAULTS, logger });
    await using listener = await acceptDescriptors((connection) => tracker.hand(connection));
    const base = `http://127.0.0.1:${listener.port}`;
    for (let n = 0; n < 3; n++) {
      const reply = await fetch(`${base}/api/v1/cluster`);
      assert.equal(ClusterSchema.parse(await reply.json()).cluster, 'test');
    }
    assert.equal((await fetch(`${base}/nothing`)).status, 404);
    const change = await fetch(`${base}/api/v1/admission/mode`, {
      method: 'PUT',
      headers: { ...AS_OPERATOR, 'content-type': 'application/json' },
      body: '{"mode":"deny"}',
    });
    assert.equal(change.status, 204);
    assert.equal((await tracker.admission({ list: 'deny', limit: 1 })).mode, 'deny');
    await Promise.all([api.close(), api.close()]);
    await assert.rejects(fetch(`${base}/api/v1/cluster`));
    const lines = readFileSync(log, 'utf8').trim().split('\n');
    assert.deepEqual(
      lines.map((line) => JSON.parse(line).msg),
      ['API started', 'API stopped'],
    );
  },
);

/** Starts an API whose routes are not loaded yet. `onHanded` runs when it has got a connection. */
async function freshApi(t, tracker, options = {}, onHanded = () => {}) {
  const api = await startApi(tracker, { ...API_DEFAULTS, logger: new Logger(SILENT), ...options });
  const listener = await acceptDescriptors((connection) => {
    tracker.hand(connection);
    onHanded();
  });
  t.after(() => Promise.all([api.close(), listener[Symbol.asyncDispose]()]));
  return { api, base: `http://127.0.0.1:${listener.port}` };
}

test('the first page shows the activity before any request', linuxOnly, async (t) => {
  t.mock.timers.enable({ apis: ['setInterval'] });
  const { base } = await freshApi(t, new MemoryTracker());
  t.mock.timers.tick(3 * SAMPLE_MS);
  const events = await listenTo(t, `${base}/api/v1/events`);
  await waitFor('the snapshot', () => events.length > 0);
  assert.equal(events[0].data.samples.length, 3);
});

test('a token that is replaced before or while the routes load never works', linuxOnly, async (t) => {
  for (const isLoading of [false, true]) {
    const change = () => api.changeAccess({ adminToken: 'the-second-token' });
    // The request is read in the next tick, and begins the load.
    const onHanded = () => isLoading && process.nextTick(() => process.nextTick(change));
    const { api, base } = await freshApi(t, new MemoryTracker(), { adminToken: 'the-first-token' }, onHanded);
    if (!isLoading) change();
    const statusWith = async (token) => {
      const headers = { 'content-type': 'application/json', authorization: `Bearer ${token}` };
      return (await fetch(`${base}/api/v1/admission/mode`, { method: 'PUT', headers, body: '{"mode":"deny"}' })).status;
    };
    assert.deepEqual([await statusWith('the-first-token'), await statusWith('the-second-token')], [401, 204]);
  }
});
