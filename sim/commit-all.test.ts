import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Stage } from '../src/cluster/consensus/testdata/transcript.ts';

/** Starts a cluster of three with a as the master. */
function cluster(...before: string[]): Stage {
  return new Stage().play(...before, 'commit-all a b c', 'cluster a b c', 'live 2000');
}

const has = (stage: Stage, value: string, master = 'a') => stage.applied(master).includes(value);

describe('rule 12: with the commit rule `all`', () => {
  for (const last of ['a', 'b', 'c']) {
    it(`a change waits for the disk of ${last}`, () => {
      const stage = cluster().play(`freeze ${last}`, 'propose a x', 'live 900');
      assert.equal(has(stage, 'x'), false);
      assert.equal(stage.mayAnswer('a'), true, 'requests that change nothing get answers meanwhile');
      stage.play(`thaw ${last}`, 'settle');
      assert.equal(has(stage, 'x'), true);
      assert.deepEqual(stage.core('a').leftOut, []);
    });
  }

  for (const [fault, repair, id] of [
    ['freeze', 'thaw', 'a'],
    ['freeze', 'thaw', 'c'],
    ['stall', 'resume', 'c'],
    ['crash', 'restart', 'c'],
  ]) {
    it(`a voter is left out a second after "${fault} ${id}", until it has caught up`, () => {
      const stage = cluster().play(`${fault} ${id}`, 'propose a x', 'live 900');
      assert.equal(has(stage, 'x'), false);
      stage.play('live 150');
      assert.equal(has(stage, 'x'), true);
      assert.deepEqual(stage.core('a').leftOut, [id]);
      stage.play('propose a y', 'live 10');
      assert.equal(has(stage, 'y'), true, 'later changes do not wait');
      stage.play(`${repair} ${id}`, 'live 600');
      assert.deepEqual(stage.core('a').leftOut, []);
      stage.play(`freeze ${id}`, 'propose a z', 'live 500');
      assert.equal(has(stage, 'z'), false);
    });
  }

  it('a voter that is proven dead is left out immediately, also by the next master', () => {
    const stage = cluster().play('crash a', 'died b a', 'died c a', 'live 20', 'propose b x', 'settle');
    assert.equal(has(stage, 'x', 'b'), true);
    assert.deepEqual(stage.core('b').leftOut, ['a']);
  });

  it('the wait for a silent master counts from its last message, not from the election', () => {
    const stage = cluster().play('crash a', 'live 1050');
    assert.equal(stage.mayAnswer('b'), true);
  });

  it('a minority never commits', () => {
    const stage = cluster().play('crash c', 'died a c', 'freeze b', 'propose a x', 'live 5000');
    assert.equal(has(stage, 'x'), false);
  });

  it('a longer election timeout extends the wait', () => {
    const stage = cluster('timeouts a=3000').play('live 3000', 'stall c', 'propose a x', 'live 3700');
    assert.equal(has(stage, 'x'), false);
    assert.equal(has(stage.play('live 200'), 'x'), true);
  });

  it('a stall of the master is not held against the others', () => {
    const stage = cluster().play('propose a x', 'persist a', 'deliver', 'persist b', 'sleep 2000', 'deliver');
    assert.equal(has(stage, 'x'), false);
    assert.deepEqual(stage.core('a').leftOut, []);
  });

  it('a voter returns although it is always one entry behind the others', () => {
    const stage = cluster().play('freeze c', 'propose a x', 'live 1100', 'thaw c');
    for (let i = 0; i < 4; i++) {
      stage.play(`propose a y${i}`, 'deliver', 'persist a', 'persist b', 'deliver', 'persist c', 'deliver');
    }
    assert.deepEqual(stage.core('a').leftOut, []);
  });
});
