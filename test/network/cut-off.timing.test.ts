import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { DEFAULT_ELECTION_TIMEOUT_MS } from '../harness/start-swarmkeeper.ts';
import { CUTS, type Cut, cutOff } from './cuts.ts';
import { missingForLan } from './lan.ts';
import { type LanScene, scenesOnLan } from './lan-place.ts';

/** Several election timeouts, so that the member that is cut off has time to start elections. */
const CUT_MS = 1_500;

// Only with the shortest election timeout does the next master begin soon after the lease of the old one has ended.
test('a master that is cut off stops answering before another one starts, and becomes a slave when it is back', {
  skip: missingForLan(),
}, (t) => {
  const scene =
    (cut: Cut): LanScene =>
    async (stage, lan) => {
      const old = await stage.master();
      await cutOff(lan, old.name, lan.names, cut);
      const cutFor = sleep(CUT_MS);
      const later = await stage.watch.takeoverFrom(old);
      await stage.serves();
      await cutFor;
      assert.ok(!later().includes(old.clientPort), `${old.clientPort} answered again, after ${later().join(', ')}`);
      await lan.heal();
      await stage.voters(3);
      t.diagnostic(`no instance answered for ${stage.watch.longestSilenceMs} ms`);
    };
  const scenes = Object.fromEntries(CUTS.map((cut) => [`if it ${cut.what}`, scene(cut)]));
  return scenesOnLan(t, { electionTimeoutMs: DEFAULT_ELECTION_TIMEOUT_MS }, scenes);
});
