import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Stage } from '../src/cluster/consensus/testdata/transcript.ts';

describe('the core lets its host sleep', () => {
  it('until the next heartbeat or the election timeout', () => {
    const stage = new Stage().play('cluster a b c', 'live 1000', 'sleep 50', 'tick a', 'settle');
    assert.equal(stage.core('a').tickAt, 1_100);
    assert.equal(stage.core('b').tickAt, 1_265);
  });

  it('without a deadline if it is alone', () => {
    assert.equal(new Stage().play('cluster a', 'live 400').core('a').tickAt, Number.POSITIVE_INFINITY);
  });

  it('and sends no heartbeats while all members acknowledge entries', () => {
    const stage = new Stage().play('cluster a b c', 'live 1000');
    const heartbeatsIn = (rounds: number) => {
      let count = 0;
      for (let round = 0; round < rounds; round++) {
        stage.play('propose a x', 'settle', 'advance 10');
        count += stage.messages('type=append', 'to=c').length;
      }
      return count;
    };
    assert.equal(heartbeatsIn(50), 0);
    assert.equal(stage.mayAnswer('a'), true);
    stage.play('freeze c');
    assert.equal(heartbeatsIn(50), 10);
  });
});
