import assert from 'node:assert/strict';
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { test } from 'node:test';
import { MemoryTracker } from '../../../../test/harness/memory-tracker.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import { AS_OPERATOR, appOf } from '../../testing/test-app.ts';

const SHA1 = '61'.repeat(20);

test('default viewers get no answer from an instance that learns that it is private while it looks for one', async () => {
  const tracker = new MemoryTracker();
  tracker.add(SHA1, {});
  for (const query of ['contents', 'content', 'dump'] as const) {
    const answer = tracker[query].bind(tracker) as (...parameters: unknown[]) => never;
    tracker[query] = (...parameters: unknown[]) => {
      tracker.isPrivate = true;
      return answer(...parameters);
    };
  }
  await using app = await appOf(tracker, { hasFullScrape: true });
  const routes = ['contents', `contents/${SHA1}`, `contents/${'0'.repeat(40)}`];
  for (const url of [...routes.map((route) => `/api/v1/${route}`), '/scrape', '/stats?mode=top10']) {
    for (const headers of [{}, AS_OPERATOR]) {
      tracker.isPrivate = false;
      const { statusCode } = await app.inject({ url, headers });
      assert.equal(statusCode === 401, headers !== AS_OPERATOR, `${url}: ${statusCode}`);
    }
  }
});

test('the event streams of default viewers end when the tracker becomes private', async () => {
  const tracker = new MemoryTracker();
  await using app = await appOf(tracker);
  const url = await app.listen({ host: '127.0.0.1', port: 0 });
  const asked = get(`${url}/api/v1/events`).on('error', () => {});
  const [stream] = (await once(asked, 'response')) as [IncomingMessage];
  assert.equal(stream.statusCode, 200);
  stream.on('error', () => {}).resume();
  tracker.isPrivate = true;
  tracker.tellStatus();
  await waitFor('the end of the stream', () => stream.destroyed);
});
