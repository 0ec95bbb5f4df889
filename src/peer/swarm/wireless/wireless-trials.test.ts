import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { WirelessTrials } from './wireless-trials.ts';

const STEP_MS = 10;

/** Runs trials against wired sources. @returns the share of the bytes that wireless neighbours have sent */
function run(trials, { fromMs = 0, ms, wired, wireless }) {
  let wirelessBytes = 0;
  for (let now = fromMs; now < fromMs + ms; now += STEP_MS) {
    trials.wiredArrived(now, (wired * STEP_MS) / 1000);
    if (trials.mostBatches(now) === 0) continue;
    const bytes = trials.batchBytes(wired);
    wirelessBytes += bytes;
    if ((bytes * 1000) / wireless <= trials.quickMs(now, bytes)) trials.wasQuick(now);
    else trials.wasSlow(now, bytes);
  }
  return wirelessBytes / (wirelessBytes + (wired * ms) / 1000);
}

describe('WirelessTrials', () => {
  it('costs little while neighbours are no faster than the wired sources', () => {
    for (const wired of [125_000, 600_000, 10_000_000]) {
      const trials = new WirelessTrials(0);
      const share = run(trials, { ms: 60_000, wired, wireless: wired });
      assert.ok(share < 0.04, `${share} of the bytes at ${wired} bytes per second`);
      assert.ok(!trials.isFree);
    }
  });

  it('finds the channel free within a second if the wired sources are slow', () => {
    const trials = new WirelessTrials(0);
    run(trials, { ms: 1_000, wired: 200_000, wireless: 10_000_000 });
    assert.ok(trials.isFree);
    assert.ok(trials.mostBatches(1_000) > 1);
  });

  it('keeps the channel free after one slow neighbour', () => {
    const trials = new WirelessTrials(0);
    run(trials, { ms: 1_000, wired: 200_000, wireless: 10_000_000 });
    trials.wasSlow(1_000, 32_768);
    assert.ok(trials.isFree);
  });

  it('compares a full channel with what the seeder could send, not with its few assignments', () => {
    const trials = new WirelessTrials(0);
    run(trials, { ms: 1_000, wired: 600_000, wireless: 10_000_000 });
    run(trials, { fromMs: 1_000, ms: 6_000, wired: 50_000, wireless: 10_000_000 });
    for (let batch = 0; batch < 4; batch++) {
      assert.ok(trials.quickMs(7_000, 32_768) < 100);
      trials.wasSlow(7_000, 32_768);
    }
    assert.ok(!trials.isFree);
  });

  it('ends a long pause when the wired sources slow down', () => {
    const trials = new WirelessTrials(0);
    run(trials, { ms: 21_000, wired: 100_000, wireless: 90_000 });
    assert.ok(trials.isFull(21_000));
    run(trials, { fromMs: 21_000, ms: 4_000, wired: 1_000, wireless: 90_000 });
    assert.ok(trials.isFree);
  });
});
