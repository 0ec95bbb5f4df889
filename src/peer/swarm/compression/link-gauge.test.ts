import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { LinkGauge } from './link-gauge.ts';

const KIB = 1024;
const FAST = Number.POSITIVE_INFINITY;

/** Lets blocks of 128 KiB arrive in reads of `readBytes`, over a link of this speed. */
function receive(gauge, { bytes, bytesPerSecond, readBytes = 16 * KIB }) {
  for (let at = 0; at < bytes; at += readBytes) {
    const isWithinBlock = at % (128 * KIB) > 0;
    gauge.arrived(readBytes, isWithinBlock ? (readBytes * 1000) / bytesPerSecond : undefined);
  }
}

describe('LinkGauge', () => {
  for (const mbits of [0.1, 10, 30, 100]) {
    it(`measures a link of ${mbits} Mbit/s within its first few blocks`, () => {
      for (const readBytes of [2 * KIB, 16 * KIB]) {
        const gauge = new LinkGauge();
        const bytesPerSecond = mbits * 125_000;
        receive(gauge, { bytes: 768 * KIB, bytesPerSecond, readBytes });
        assert.ok(Math.abs(gauge.bytesPerSecond / bytesPerSecond - 1) < 0.01, `${gauge.bytesPerSecond}`);
      }
    });
  }

  it('never calls a gigabit slow, not even if this machine stalls now and then', () => {
    const gauge = new LinkGauge();
    for (let round = 0; round < 100; round++) {
      receive(gauge, { bytes: 256 * KIB, bytesPerSecond: 120_000_000 });
      gauge.arrived(64 * KIB, 500);
      assert.equal(gauge.bytesPerSecond, FAST);
    }
  });

  it('does not blame the link for a sender that pauses between its blocks', () => {
    const gauge = new LinkGauge();
    for (let block = 0; block < 100; block++) gauge.arrived(32 * KIB, undefined);
    assert.equal(gauge.bytesPerSecond, FAST);
  });

  it('notices within a few megabytes that a link is fast after all', () => {
    const measured = new LinkGauge();
    receive(measured, { bytes: 64 * 1024 * KIB, bytesPerSecond: 1_000_000 });
    const presumed = new LinkGauge();
    presumed.presumeSlow();
    for (const gauge of [measured, presumed]) {
      assert.notEqual(gauge.bytesPerSecond, FAST);
      receive(gauge, { bytes: 5 * 1024 * KIB, bytesPerSecond: 120_000_000 });
      assert.equal(gauge.bytesPerSecond, FAST);
    }
  });
});
