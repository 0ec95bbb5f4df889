import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Concerns } from '../src/cluster/consensus/concerns.ts';
import { DEFAULT_TIMING } from '../src/cluster/consensus/config.ts';
import { Stage } from '../src/cluster/consensus/testdata/transcript.ts';
import { BUGS } from './bugs.ts';

const IDS = ['a', 'b', 'c'];
const LONG = 'a=5000 b=5000 c=5000';

/** Starts a cluster of three with a as the master. */
function cluster(timeouts: string, concerns: Partial<Concerns> = {}): Stage {
  const stage = new Stage(concerns).play(`timeouts ${timeouts}`, 'cluster a b c', 'live 400');
  assert.equal(stage.mayAnswer('a'), true, 'the first election does not wait for the timeout');
  return stage;
}

/** Lets time pass until one of these members may answer. @returns how long that took, in milliseconds */
function untilAnswering(stage: Stage, ids: readonly string[]): number {
  for (let ms = 0; ms < 20_000; ms += 10) {
    if (ids.some((id) => stage.mayAnswer(id))) return ms;
    stage.play('live 10');
  }
  assert.fail('no master was elected');
}

function assertWithin(ms: number, least: number, most: number): void {
  assert.ok(ms >= least && ms <= most, `${ms} ms is not between ${least} and ${most} ms`);
}

/** Plays the commands and checks that no member changed its role, its term or its master. */
function assertUndisturbed(stage: Stage, ...commands: string[]): void {
  const changes = commands
    .flatMap((command) => stage.run(command))
    .filter((line) => / in term |timeout-now/.test(line));
  assert.deepEqual(changes, []);
  assert.equal(stage.mayAnswer('a'), true);
}

describe('a stall that is shorter than the election timeout', () => {
  for (const stalled of ['a', 'b', 'a b', 'b c', 'a b c']) {
    it(`of ${stalled} changes no role, wherever it begins between two heartbeats`, () => {
      for (const timeoutMs of [400, 1_000, 5_000]) {
        const stage = cluster(IDS.map((id) => `${id}=${timeoutMs}`).join(' '));
        for (let ms = 100; ms <= 150; ms += 10) {
          const stall = [`stall ${stalled}`, `live ${timeoutMs - 10}`, `resume ${stalled}`];
          assertUndisturbed(stage, ...stall, `live ${ms}`);
        }
      }
    });
  }

  it("of the master's disk or of its serving thread causes no handover, but a longer one does", () => {
    for (const [begin, end] of [
      ['freeze a', 'thaw a'],
      ['serving a no', 'serving a yes'],
    ]) {
      const stage = cluster(LONG).play('live 6000');
      assertUndisturbed(stage, begin, 'propose a x', 'live 4700', end, 'live 100');
      stage.play(begin, 'propose a y');
      assertWithin(untilAnswering(stage, ['b', 'c']), 4_700, 7_000);
    }
  });

  it('of a candidate that has its votes does not cost it the election', () => {
    const stage = new Stage().play(`timeouts ${LONG}`, 'cluster a b c', 'advance 300', 'deliver', 'deliver to=a');
    stage.play('persist a', 'stall a', 'live 4000', 'deliver to=a', 'resume a', 'live 100');
    assert.equal(stage.mayAnswer('a'), true);
  });

  it('of all members does not spoil a handover that begins just before or after it', () => {
    const stall = ['stall a b c', 'live 2000', 'resume a b c'];
    for (const commands of [
      [...stall, 'transfer a'],
      ['propose a x', 'transfer a', ...stall],
    ]) {
      const stage = cluster(LONG).play(...commands, 'live 20');
      assert.deepEqual([stage.mayAnswer('b'), stage.core('b').byOrder], [true, true]);
    }
  });

  it('is not cut short by a slave that restarts meanwhile', () => {
    const stage = cluster(LONG).play('stall a', 'crash b', 'died c b', 'restart b', 'live 4000', 'resume a');
    stage.play('live 1000');
    assert.deepEqual([stage.mayAnswer('a'), stage.core('a').term], [true, 1]);
  });
});

describe('the default election timeout', () => {
  const DEFAULT = 'a=200 b=200 c=200';
  const LATE_HEARTBEAT = ['stall a', 'live 120', 'resume a', 'live 100'];

  it('replaces a punctual master within a quarter of a second', () => {
    assertWithin(untilAnswering(cluster(DEFAULT).play('stall a'), ['b', 'c']), 150, 250);
  });

  it('waits longer for a master whose heartbeat was late, until it has been punctual for a while', (t) => {
    t.mock.property(DEFAULT_TIMING, 'unsteadyMs', 10_000);
    const stage = cluster(DEFAULT).play(...LATE_HEARTBEAT, 'live 9000');
    assertUndisturbed(stage, 'stall a', 'live 240', 'resume a', 'live 11000');
    assertWithin(untilAnswering(stage.play('stall a'), ['b', 'c']), 150, 250);
  });

  it('is not shortened if it is 300 ms or more', () => {
    assertUndisturbed(cluster('a=300 b=300 c=300'), 'stall a', 'live 240', 'resume a', 'live 100');
  });

  it('shortens the lease in rejections too', () => {
    const stage = cluster(DEFAULT);
    const core = stage.core('b');
    const envelope = { cluster: 'test', from: 'a', to: 'b', boot: 1, nonce: 0 };
    const append = { type: 'append', prevIndex: 9, prevTerm: 1, entries: [], commit: 0, stamp: 400 } as const;
    const stampsOfReply = (term: number) =>
      core
        .step({ type: 'message', message: { ...append, ...envelope, term } }, 400)
        .flatMap((effect) =>
          effect.type === 'send' && 'stamp' in effect.message ? Math.round(effect.message.stamp) : [],
        );
    assert.deepEqual(stampsOfReply(1), [310]);
    assert.deepEqual(stampsOfReply(0), [Number.NEGATIVE_INFINITY]);
  });
});

describe('a long election timeout', () => {
  it('ends with an election if the master stays silent', () => {
    assertWithin(untilAnswering(cluster(LONG).play('stall a'), ['b', 'c']), 5_000, 5_300);
  });

  it('does not delay the replacement of a dead master', () => {
    const stage = cluster(LONG).play('crash a', 'died b a', 'died c a');
    assertWithin(untilAnswering(stage, ['b', 'c']), 0, 100);
  });

  it('does not delay the replacement of a candidate that dies with its votes', () => {
    const stage = new Stage().play(`timeouts ${LONG}`, 'cluster a b c', 'advance 300', 'deliver', 'deliver to=a');
    stage.play('persist a', 'crash a', 'settle', 'died b a', 'died c a');
    assertWithin(untilAnswering(stage, ['b', 'c']), 0, 500);
  });

  it('does not delay a handover', () => {
    assertWithin(untilAnswering(cluster(LONG).play('transfer a'), ['b', 'c']), 0, 10);
  });

  it('is not waited for if the successor ignores the order of a master that cannot campaign itself', () => {
    const stage = cluster(LONG).play('live 2000', 'serving a no', 'serving b no', 'transfer a');
    assertWithin(untilAnswering(stage, ['c']), 0, 1_000);
  });

  it('is not waited for if the master restarts without anybody noticing its death', () => {
    const stage = cluster(LONG).play('crash a', 'live 600', 'restart a');
    assertWithin(untilAnswering(stage, IDS), 0, 500);
  });

  for (const restarted of [IDS, ['b', 'c']]) {
    it(`does not delay the first election when ${restarted.join(', ')} restart after all were killed`, () => {
      const stage = cluster(LONG).play('crash a b c', 'drop', `restart ${restarted.join(' ')}`);
      assertWithin(untilAnswering(stage, restarted), 300, 500);
    });
  }

  it('does not delay a single member', () => {
    const stage = new Stage().play('timeouts a=5000', 'cluster a');
    assert.equal(untilAnswering(stage, ['a']), untilAnswering(new Stage().play('cluster a'), ['a']));
  });

  it('does not keep a master in its role if the others are dead', () => {
    const stage = cluster(LONG).play('crash b c', 'died a b', 'died a c', 'live 500');
    assert.notEqual(stage.core('a').role, 'master');
  });
});

describe('members with different election timeouts', () => {
  it('replace a silent master when the timeouts of a majority have passed', () => {
    assertWithin(untilAnswering(cluster('a=5000').play('stall a'), ['b', 'c']), 150, 260);
    assertWithin(untilAnswering(cluster('b=2000').play('stall a'), ['b', 'c']), 2_000, 2_300);
    assertWithin(untilAnswering(cluster('b=2000 c=1000').play('stall a'), ['b', 'c']), 2_000, 2_300);
  });

  it('do not wait for a master with a short one that has stepped down', () => {
    const stage = cluster('b=5000 c=5000').play('stall b c', 'live 1000', 'resume b c');
    assert.notEqual(stage.core('a').role, 'master');
    assertWithin(untilAnswering(stage, IDS), 0, 600);
  });

  /** The master has a long timeout and is cut off. Its voters have a short one, or get one by a restart. */
  const cutOff = (concerns: Partial<Concerns>, timeouts: string, ...commands: string[]) => {
    const stage = cluster(timeouts, concerns).play(...commands);
    for (let ms = 0; ms < 1_000; ms += 10) {
      stage.play('live 10 from=b,c to=b,c');
      assert.ok(IDS.filter((id) => stage.mayAnswer(id)).length <= 1, `two masters may answer after ${ms} ms`);
    }
    assert.ok(stage.mayAnswer('b') || stage.mayAnswer('c'));
  };
  it('never let two masters answer if the voters promise less than the master would', () => {
    cutOff({}, 'a=300');
    assert.throws(
      () => cutOff(BUGS['shorter-promise-not-told'].concerns!, 'a=300', 'propose a x', 'settle'),
      /two masters/,
    );
  });
  for (const [title, timeouts, ...commands] of [
    ['never let two masters answer', 'a=5000'],
    ['... even if the voters restart with a shorter one', LONG, 'crash b c', 'timeouts b=300 c=300', 'restart b c'],
  ]) {
    it(title, () => {
      cutOff({}, timeouts, ...commands);
      assert.throws(() => cutOff(BUGS['lease-uses-own-timeout'].concerns!, timeouts, ...commands), /two masters/);
    });
  }
});
