import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { IDLE_TICKS, LEAN_BYTES, type SupplyOwner, SupplyReports, WAITING_TICKS } from './supply-reports.ts';

/** A receiver that is connected to a seeder that hides its pieces. */
function receiver({ activeCount = 0, isMeeting = false, awaitsManifest = false } = {}) {
  let isSupplied = true;
  const seeder = {
    hidesPieces: true,
    pieces: { bits: { isFull: false } },
    downMeter: { total: 0 },
    extensions: {
      tellSupplied(told: boolean) {
        isSupplied = told;
      },
    },
  };
  const download = { state: 'downloading', picker: { activeCount }, manifest: { holdsRequests: () => awaitsManifest } };
  const owner = { download, sessions: new Map([[1, seeder]]), downMeter: { total: 0 }, isMeeting };
  const reports = new SupplyReports(owner as unknown as SupplyOwner);
  /** Lets ticks pass with these bytes in each. Returns what the seeder was told last. */
  return (ticks: number, { fromOthers = 0, fromSeeder = 0 } = {}) => {
    for (let tick = 0; tick < ticks; tick++) {
      seeder.downMeter.total += fromSeeder;
      owner.downMeter.total += fromSeeder + fromOthers;
      reports.tick();
    }
    return isSupplied;
  };
}

describe('A receiver of a first copy', () => {
  it('soon says that nobody supplies it, and takes that back', () => {
    const pass = receiver();
    assert.equal(pass(100, { fromOthers: LEAN_BYTES }), true);
    assert.equal(pass(IDLE_TICKS - 1), true);
    assert.equal(pass(1), false);
    assert.equal(pass(1, { fromOthers: LEAN_BYTES }), true);
  });

  it('waits longer while something is on its way, but a trickle does not keep it waiting', () => {
    for (const pass of [receiver({ activeCount: 1 }), receiver({ isMeeting: true })]) {
      assert.equal(pass(WAITING_TICKS - 1, { fromOthers: LEAN_BYTES - 1 }), true);
      assert.equal(pass(1, { fromOthers: LEAN_BYTES - 1 }), false);
    }
  });

  it('does not count what the seeder sends', () => {
    assert.equal(receiver()(IDLE_TICKS, { fromSeeder: 10 * LEAN_BYTES }), false);
  });

  it('does not complain while it requests nothing because it waits for the manifest', () => {
    assert.equal(receiver({ awaitsManifest: true })(100), true);
  });
});
