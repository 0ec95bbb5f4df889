import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { scaled } from '../../../src/runtime/testing/variants.ts';
import { Simulator } from '../simulator.ts';
import { URL_STORIES, type UrlStoryName } from './stories.ts';

const SEEDS = Number(process.env.URL_SEEDS ?? scaled({ usual: 1, soak: 2 }));

const simulator = new Simulator();
after(() => simulator[Symbol.asyncDispose]());

for (const story of Object.keys(URL_STORIES) as UrlStoryName[]) {
  const { mostCopies, mostSeconds } = URL_STORIES[story];
  test(`if ${story}, the story ends well, and at most ${mostCopies} copies cross the uplink`, async (t) => {
    for (let seed = 1; seed <= SEEDS; seed++) {
      const { violation, copies, seconds } = await simulator.runUrl({ story, seed });
      const figures = `seed ${seed}: ${copies.toFixed(2)} copies in ${seconds.toFixed(1)} s`;
      t.diagnostic(figures);
      assert.equal(violation, undefined, `seed ${seed}: ${violation}`);
      assert.ok(copies <= mostCopies && seconds <= mostSeconds, figures);
    }
  });
}

test('a seed determines the election', async () => {
  const options = { story: 'the fetcher is killed', seed: 7 } as const;
  assert.deepEqual(await simulator.runUrl(options), await simulator.runUrl(options));
});
