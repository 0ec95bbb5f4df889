import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { LOG_FILE } from '../../src/cluster/storage/log-store.ts';
import { inSoak } from '../../src/runtime/testing/variants.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { NEWEST_LEVEL } from '../../src/tracker/base/feature-levels.ts';
import { LOAD } from '../faults/load-level.ts';
import { type Stage, underLoad } from '../faults/stage.ts';
import { SWARMKEEPER } from '../harness/start-swarmkeeper.ts';
import { LAST_RELEASE, programOf } from './releases.ts';

/** A further kill follows an upgrade if this many instances still wait for theirs. */
const KILL_WHEN_WAITING: number[] = [1, ...inSoak(2, 0)];

/** Kills a random instance, of whatever release, and starts it again. Any of them may become the master. */
async function killOne(stage: Stage): Promise<void> {
  const victim = stage.alive[randomInt(stage.alive.length)];
  await stage.load.midCommit();
  await victim.kill();
  await stage.load.acknowledges(randomInt(LOAD.mostBetweenFaults));
  await victim.start();
  await stage.serves();
}

test(`a cluster of ${LAST_RELEASE.version} is upgraded under load, in random order and with kills, after one instance went back`, async (t) => {
  const previous = await programOf(LAST_RELEASE);
  await underLoad(t, { program: previous }, async (stage) => {
    const back = await stage.master();
    for (const program of [SWARMKEEPER, previous]) {
      assert.equal((await back.instance.stop()).code, 0);
      back.program = program;
      await back.start();
      await stage.serves();
    }
    const waiting = [...stage.alive];
    while (waiting.length > 0) {
      const [member] = waiting.splice(randomInt(waiting.length), 1);
      await member.instance.stop(randomInt(2) === 0 ? 'SIGTERM' : 'SIGKILL');
      assert.equal((await stage.alive[0].api.cluster()).featureLevel, LAST_RELEASE.level);
      member.program = SWARMKEEPER;
      await member.start();
      await stage.load.acknowledges(randomInt(LOAD.mostBetweenFaults));
      if (KILL_WHEN_WAITING.includes(waiting.length)) await killOne(stage);
    }
    await stage.voters(3);
    await waitFor('the newest feature level everywhere', async () => {
      const seen = await Promise.all(stage.alive.map(({ api }) => api.cluster()));
      return seen.every(({ featureLevel }) => featureLevel === NEWEST_LEVEL);
    });
    t.diagnostic(`${stage.load.acknowledged} announces, at most ${stage.watch.longestSilenceMs} ms without an answer`);

    const member = await stage.slave();
    assert.equal((await member.instance.stop()).code, 0);
    const log = join(member.dataDir, LOG_FILE);
    const before = await readFile(log);
    member.program = previous;
    // At the same feature level, an operator can go back at any time.
    if (LAST_RELEASE.level === NEWEST_LEVEL) return await member.start();
    await assert.rejects(member.start(), /upgrade the program/, 'the older release no longer opens the data folder');
    assert.deepEqual(await readFile(log), before);
    member.program = SWARMKEEPER;
    await member.start();
  });
});
