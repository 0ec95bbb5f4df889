import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { MemoryTracker } from '../../../test/harness/memory-tracker.ts';
import { AS_OPERATOR, appOf } from './test-app.ts';

/** Serves a tracker in memory until the test ends, with short forms of a site's requests. Paths follow `/api/v1/`. */
export async function startSiteApi(t: TestContext, options?: Parameters<typeof appOf>[1]) {
  const tracker = new MemoryTracker();
  const app = await appOf(tracker, options);
  t.after(() => app.close());
  const post = (path: string, payload: object) =>
    app.inject({ method: 'POST', url: `/api/v1/${path}`, headers: AS_OPERATOR, payload });
  const change = async (path: string, payload: object) => {
    const { statusCode, body } = await post(path, payload);
    assert.equal(statusCode, 204, body);
  };
  const get = async (path: string) => (await app.inject({ url: `/api/v1/${path}`, headers: AS_OPERATOR })).json();
  return { tracker, app, post, change, get };
}
