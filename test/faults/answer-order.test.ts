import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sourcesSinceTakeover } from './answer-order.ts';

/**
 * The master `b` has replaced `a`, and gets a fault just before request 5.
 * @param arrivals one word for each answer: the instance and the number of the request
 */
function sinceTakeover(arrivals: string): string {
  const answers = arrivals.split(' ').map((word) => ({ source: word.charCodeAt(0), request: Number(word.slice(1)) }));
  return String.fromCharCode(...sourcesSinceTakeover(answers, 'b'.charCodeAt(0), 5));
}

test('the takeover is the first answer of another instance to a new request', () => {
  assert.equal(sinceTakeover('a1 b3 b4 b5'), '');
  assert.equal(sinceTakeover('a1 b3 b4 c5 c6'), 'c');
  assert.equal(sinceTakeover('a1 b3 b4 b5 a7 a8'), 'a');
});

test('a reply that an earlier master passes on is no takeover, whenever it arrives', () => {
  const answers = ['b3', 'b4', 'b5', 'b6'];
  for (let position = 0; position <= answers.length; position++) {
    const arrivals = answers.toSpliced(position, 0, 'a2').join(' ');
    assert.equal(sinceTakeover(arrivals), '', arrivals);
    assert.equal(sinceTakeover(`${arrivals} a8`), 'a', arrivals);
    assert.equal(sinceTakeover(`${arrivals} c8`), 'c', arrivals);
  }
});

test('every answer of the old master after the takeover shows, however old its request is', () => {
  for (const request of [4, 6, 7, 8]) assert.equal(sinceTakeover(`b3 b5 c7 b${request} c9`), 'cbc');
});
