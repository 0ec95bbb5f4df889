import { randomInt } from 'node:crypto';
import { test } from 'node:test';
import { scaled } from '../../src/runtime/testing/variants.ts';
import { rounds } from '../harness/rounds.ts';
import { DEFAULT_ELECTION_TIMEOUT_MS } from '../harness/start-swarmkeeper.ts';
import { LOAD } from './load-level.ts';
import { underLoad } from './stage.ts';

const KILLS = rounds(scaled({ usual: 3, soak: 15 }));
/** Maximum number of announces between two kills. If there are none, the next kill interrupts the election. */
const MOST_ANNOUNCES = Math.min(LOAD.mostBetweenFaults, 150);

test(`nothing is lost when a random instance is killed and restarted ${KILLS} times in a row`, (t) =>
  // The checks hold for any number of elections, and more of them make the test harder.
  underLoad(t, { electionTimeoutMs: DEFAULT_ELECTION_TIMEOUT_MS, publishes: true }, async (stage) => {
    for (let kill = 0; kill < KILLS; kill++) {
      // A few random choices might all miss the master.
      const victim = kill === 0 ? await stage.master() : stage.alive[randomInt(stage.alive.length)];
      await stage.load.midCommit();
      await victim.kill();
      await stage.load.acknowledges(randomInt(MOST_ANNOUNCES));
      await victim.start();
      await stage.load.acknowledges(randomInt(MOST_ANNOUNCES));
    }
    await stage.voters(3);
    t.diagnostic(`${stage.load.acknowledged} announces, at most ${stage.watch.longestSilenceMs} ms without an answer`);
  }));
