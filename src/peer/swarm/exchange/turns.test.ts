import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { LEFT_MS, TURN_MS, Turns } from './turns.ts';

describe('The turn for a piece', () => {
  it('belongs to the first peer that asks, until it has had time to pass the piece on', () => {
    const turns = new Turns(() => false);
    assert.deepEqual([turns.request(0, 1, 7, 100), turns.request(0, 2, 7, 100)], [true, false]);
    assert.deepEqual([turns.request(0, 1, 7, 100), turns.request(0, 2, 8, 100)], [true, true]);
    turns.sent(1_000, 1, 7, 200);
    turns.tick(TURN_MS + 999);
    assert.equal(turns.request(TURN_MS + 999, 2, 7, 100), false);
    assert.deepEqual(
      [turns.request(TURN_MS + 1_000, 2, 7, 100), turns.request(TURN_MS + 1_000, 3, 7, 100)],
      [true, false],
    );
  });

  it('ends sooner if its peer leaves', () => {
    const turns = new Turns(() => false);
    turns.request(0, 1, 7, 100);
    turns.left(50, 1);
    assert.deepEqual([turns.request(LEFT_MS + 49, 2, 7, 100), turns.request(LEFT_MS + 50, 2, 7, 100)], [false, true]);
  });

  it('lasts while its blocks wait for a slow link, but not after its peer has left', () => {
    let isThere = true;
    const turns = new Turns(() => isThere);
    turns.request(0, 1, 7, 100);
    assert.equal(turns.request(10 * TURN_MS, 2, 7, 100), false);
    isThere = false;
    assert.equal(turns.request(10 * TURN_MS, 2, 7, 100), true);
  });
});
