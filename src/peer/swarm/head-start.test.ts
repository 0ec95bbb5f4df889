import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { describe, it } from 'node:test';
import { waitFor } from '../../../test/harness/wait-for.ts';
import { type Clock, SYSTEM_CLOCK } from '../../runtime/clock.ts';
import { testScope } from '../../runtime/testing/test-scope.ts';
import { testManifest } from '../base/manifest/testing/test-manifest.ts';
import { seeding, testNetwork } from './blobs/testing/test-machines.ts';
import { ANSWER_MS, HEAD_START_MS, HeadStart, SMALL_CHANGE_BYTES, STEP_MS } from './head-start.ts';

const tree = testManifest({ note: randomBytes(1_000) });

describe('A head start', () => {
  for (const [what, facts, ms] of [
    ['no neighbour answers', { isAnswered: () => false }, ANSWER_MS],
    ['its neighbours do not send everything', {}, HEAD_START_MS],
    ['the change is large', { receivedBytes: () => SMALL_CHANGE_BYTES + 1 }, STEP_MS],
  ] as const) {
    it(`ends after ${ms} ms of waiting if ${what}`, (t) => {
      const { scope, clock } = testScope(t);
      let isWaiting = false;
      let ends = 0;
      const calm = { isAnswered: () => true, receivedBytes: () => 0, retry() {} };
      const headStart = new HeadStart({ ...calm, ...facts, isWaiting: () => isWaiting, ended: () => ends++ }, scope);
      clock.tick(10 * HEAD_START_MS);
      isWaiting = true;
      clock.tick(ms - 1);
      assert.ok(headStart.isRunning);
      clock.tick(1);
      assert.deepEqual([headStart.isRunning, ends], [false, 1]);
    });
  }

  it('takes a version along a chain of neighbours, and announces it only then', async (t) => {
    // Its time does not pass.
    const after: Clock['after'] = (ms, callback) =>
      SYSTEM_CLOCK.after(ms === STEP_MS ? Number.POSITIVE_INFINITY : ms, callback);
    const machine = testNetwork(t, { ...SYSTEM_CLOCK, after });
    const publisher = await machine();
    const near = await machine();
    const far = await machine();
    await publisher.share(tree);
    const first = await near.get(tree, [], { neighbours: [publisher.address] });
    const second = await far.get(tree, [], { neighbours: [near.address] });
    const announcedIn: string[] = [];
    second.on(() => second.announcing && announcedIn.push(second.state));
    await Promise.all([seeding(first), seeding(second)]);
    await waitFor('the announce', () => second.announcing);
    assert.deepEqual(
      announcedIn.filter((state) => state !== 'seeding'),
      [],
    );
  });

  it('does not keep a content from being announced if its neighbour is gone', async (t) => {
    const follower = await testNetwork(t)();
    const content = await follower.get(tree, [], { neighbours: [{ host: '10.0.0.99', port: 1 }] });
    await waitFor('the announce', () => content.announcing);
    assert.equal(content.state, 'metadata');
  });
});
