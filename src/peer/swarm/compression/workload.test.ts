import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { QUICK, THOROUGH, Workload } from './workload.ts';

const RUN = 256 * 1024;
const MBIT = 125_000;

/** Returns the workload of a machine that has compressed for a while at this speed. */
function machineOf(bytesPerSecond) {
  const workload = new Workload();
  const ms = (RUN * 1000) / bytesPerSecond;
  for (let run = 0; run < 100; run++) {
    workload.began(2 * run * ms, RUN, QUICK);
    workload.ended((2 * run + 1) * ms, RUN, QUICK);
  }
  return workload;
}

describe('Workload', () => {
  it('works harder for a slower link, and less hard on a slower machine', () => {
    assert.equal(machineOf(200e6).effortFor(RUN, 30 * MBIT), THOROUGH);
    assert.equal(machineOf(200e6).effortFor(RUN, 200 * MBIT), QUICK);
    assert.equal(machineOf(30e6).effortFor(RUN, 30 * MBIT), QUICK);
  });

  it('lets blocks go as they are if they would wait longer than the link needs for them', () => {
    const workload = machineOf(30e6);
    for (let run = 0; run < 8; run++) workload.began(0, RUN, QUICK);
    assert.equal(workload.effortFor(RUN, 100 * MBIT), undefined);
    assert.equal(workload.effortFor(RUN, 10 * MBIT), QUICK);
  });

  it('compresses again when the backlog is gone, however slow the machine seemed', () => {
    assert.equal(machineOf(1e3).effortFor(RUN, 100 * MBIT), QUICK);
  });
});
