import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DEADLINE_MS } from '../../../src/runtime/testing/wait-for.ts';
import { enterPrivateNetwork } from '../../clients/private-network.ts';
import { SWARMKEEPER } from '../../harness/start-swarmkeeper.ts';
import { ELECTION_TIMEOUT_MS } from '../lan-place.ts';
import { downloaders } from './downloaders.ts';
import { LAYOUTS } from './layouts.ts';
import { missingForStage, Stage } from './stage.ts';

/** The layout that the manual recommends. */
const layout = LAYOUTS['tiers-udp-first'];
const skip = missingForStage() || enterPrivateNetwork();

test('a new download completes although the machine that it asks first has lost power', {
  skip,
  concurrency: true,
}, async (t) => {
  await using stage = await Stage.open({ electionTimeoutMs: ELECTION_TIMEOUT_MS });
  const pairings = Object.values(downloaders(SWARMKEEPER)).map((downloader) => ({ downloader, layout }));
  const downloads = await stage.prepare(pairings);
  await stage.cutPower();

  const rows = downloads.map((download) =>
    t.test(download.downloader.name, { skip: download.downloader.missing() }, async () => {
      const { seconds, asked } = await stage.run(download, DEADLINE_MS);
      assert.ok(Number.isFinite(seconds), `it did not find its seeder, and asked: ${asked.join(', ')}`);
    }),
  );
  await Promise.all(rows);
});
