import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Stage } from '../src/cluster/consensus/testdata/transcript.ts';
import { FIRST_HOLD_MS, FORGIVE_MS, LONGEST_HOLD_MS } from '../src/cluster/consensus/voter-record.ts';

/** The tracker refuses an HTTP announce after this time, and has this many batches in flight. */
const ANNOUNCE_LIMIT_MS = 2_000;
const BATCHES_IN_FLIGHT = 2;
const STEP_MS = 50;

/** Starts a cluster of three with a as the master. */
function cluster(...before: string[]): Stage {
  return new Stage().play(...before, 'commit-all a b c', 'cluster a b c', 'live 4000');
}

/** Lets announces arrive at a for `ms`, and batches them as the tracker does. Returns the longest wait, and who was ever left out. */
function announce(stage: Stage, ms: number, everyMs = STEP_MS): { longestMs: number; leftOut: string[] } {
  const core = stage.core('a');
  const leftOut = new Set<string>();
  /** When the oldest announce of each batch arrived. */
  let inFlight: { index: number; since: number }[] = [];
  let openSince: number | undefined;
  let longestMs = 0;
  for (let now = 0; now < ms; now += STEP_MS) {
    if (now % everyMs === 0) openSince ??= now;
    if (openSince !== undefined && core.lastIndex - core.commitIndex < BATCHES_IN_FLIGHT) {
      stage.play('propose a x');
      inFlight.push({ index: core.lastIndex, since: openSince });
      openSince = undefined;
    }
    stage.play(`live ${STEP_MS}`);
    longestMs = Math.max(longestMs, now + STEP_MS - (inFlight[0]?.since ?? openSince ?? now));
    inFlight = inFlight.filter(({ index }) => index > core.commitIndex);
    for (const id of core.leftOut) leftOut.add(id);
  }
  return { longestMs, leftOut: [...leftOut] };
}

/** Lets c stall until it is left out, and then run again. */
function stall(stage: Stage): Stage {
  return stage.play('stall c', 'live 1100', 'resume c', 'live 100');
}

function restart(stage: Stage, how: 'died' | 'stopped'): Stage {
  return stage.play('crash c', `${how} a c`, 'propose a x', 'live 2000', 'restart c', 'live 500');
}

describe('with the commit rule `all`, a slow disk', () => {
  for (const timeoutMs of [300, 3_000]) {
    for (const writeMs of [300, 450, 600, 850, 1_500, 3_000]) {
      it(`of ${writeMs} ms soon stops making announces late, with an election timeout of ${timeoutMs} ms`, () => {
        for (const everyMs of [STEP_MS, 1_000, 4_000]) {
          const stage = cluster(`timeouts a=${timeoutMs}`).play(`disks c=${writeMs}`);
          announce(stage, everyMs === STEP_MS ? 6_000 : 12_000, everyMs);
          const { longestMs } = announce(stage, 30_000, everyMs);
          assert.ok(longestMs < ANNOUNCE_LIMIT_MS / 2, `${longestMs} ms with an announce every ${everyMs} ms`);
        }
      });
    }
  }

  it('is awaited while announces are in time', () => {
    assert.deepEqual(announce(cluster().play('disks c=300'), 30_000).leftOut, []);
  });

  it('is left out on the master too', () => {
    const stage = cluster().play('disks a=850');
    announce(stage, 6_000);
    assert.deepEqual(announce(stage, 10_000), { longestMs: STEP_MS, leftOut: ['a'] });
  });

  it('stays out without a break while it is slow, and returns when it is fast again', () => {
    const stage = cluster().play('disks c=450');
    announce(stage, 6_000);
    assert.deepEqual(announce(stage, 3 * FIRST_HOLD_MS), { longestMs: STEP_MS, leftOut: ['c'] });
    assert.deepEqual(stage.core('a').unsteady, [{ id: 'c', cause: 'slow', holdMs: FIRST_HOLD_MS }]);
    announce(stage.play('disks c=0'), FIRST_HOLD_MS + 1_000);
    assert.deepEqual(stage.core('a').leftOut, []);
  });

  for (const disks of ['a=850 b=850 c=850', 'a=1400 b=1500 c=1600', 'a=0 b=800 c=900', 'a=1500 b=0 c=1600']) {
    it(`is not blamed if a majority needs one as slow: ${disks}`, () => {
      const stage = cluster().play(`disks ${disks}`);
      assert.deepEqual(announce(stage, 60_000).leftOut, []);
      assert.deepEqual(stage.core('a').unsteady, []);
    });
  }

  it('that hangs is left out within seconds, even if a majority hung just as long', () => {
    const stage = cluster().play('freeze b c', 'propose a x', 'live 20000', 'thaw b', 'live 4100');
    assert.ok(stage.applied('a').includes('x'));
  });
});

describe('with the commit rule `all`, a voter that keeps failing', () => {
  it('stays out twice as long each time, up to a limit', () => {
    const stage = stall(cluster());
    const core = stage.core('a');
    assert.deepEqual([core.leftOut, core.unsteady], [[], []], 'the first failure has no consequences');
    for (const holdMs of [10_000, 20_000, 40_000, 80_000, 160_000, LONGEST_HOLD_MS, LONGEST_HOLD_MS]) {
      stall(stage).play(`live ${holdMs - 200}`);
      assert.deepEqual([core.leftOut, core.unsteady], [['c'], [{ id: 'c', cause: 'silent', holdMs }]]);
      stage.play('live 200');
      assert.deepEqual(core.leftOut, []);
    }
  });

  it('does not return between stalls that follow each other closely', () => {
    const stage = stall(stall(cluster()));
    for (let i = 0; i < 5; i++) {
      assert.deepEqual(announce(stage, FIRST_HOLD_MS / 2), { longestMs: STEP_MS, leftOut: ['c'] });
      stall(stage);
    }
  });

  it('gets less patience after its return, whatever the election timeout', () => {
    const stage = restart(restart(cluster('timeouts a=3000'), 'died'), 'died').play(`live ${FIRST_HOLD_MS}`);
    assert.deepEqual(stage.core('a').leftOut, []);
    assert.ok(announce(stage.play('stall c'), 3_000).longestMs <= 750);
  });

  it('is shown as unsteady until it is forgiven, and then starts afresh', () => {
    const stage = stall(stall(cluster())).play(`live ${FIRST_HOLD_MS + FORGIVE_MS - 200}`);
    const core = stage.core('a');
    assert.deepEqual([core.leftOut, core.unsteady.length], [[], 1]);
    stall(stage.play('live 200'));
    assert.deepEqual([core.leftOut, core.unsteady], [[], []]);
  });

  it('returns early if the majority needs it', () => {
    const stage = stall(stall(cluster())).play('crash b', 'died a b', 'live 100');
    assert.deepEqual(stage.core('a').leftOut, ['b']);
  });

  it('is unsteady after two crashes, but not after one, or after orderly stops', () => {
    const stage = restart(restart(restart(cluster(), 'stopped'), 'stopped'), 'died');
    const core = stage.core('a');
    assert.deepEqual([core.leftOut, core.unsteady], [[], []]);
    restart(stage, 'died');
    assert.deepEqual([core.leftOut, core.unsteady], [['c'], [{ id: 'c', cause: 'died', holdMs: FIRST_HOLD_MS }]]);
  });

  it('keeps its place after two stalls that the election timeout allows', () => {
    const stage = cluster('timeouts a=3000');
    for (let i = 0; i < 2; i++) {
      stage.play('freeze c', 'propose a x', 'live 1000', 'propose a y', 'live 1000', 'thaw c', 'live 1000');
    }
    assert.deepEqual([stage.core('a').leftOut, stage.core('a').unsteady], [[], []]);
  });

  it('is not blamed for stalls of the master', () => {
    const stage = cluster('timeouts a=3000 b=3000 c=3000');
    for (let i = 0; i < 5; i++) {
      stage.play('propose a x', 'persist a', 'deliver', 'persist b', 'deliver', 'sleep 1500', 'live 1000');
    }
    assert.deepEqual([stage.core('a').leftOut, stage.core('a').unsteady], [[], []]);
  });
});
