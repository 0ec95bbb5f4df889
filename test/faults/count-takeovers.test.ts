import assert from 'node:assert/strict';
import { test } from 'node:test';
import { countTakeovers } from './count-takeovers.ts';

/**
 * @param requests one word for each, with a letter for each instance that answers it
 * @param inFlight how many further requests are sent before an answer arrives
 */
function takeoversIn(requests: string, inFlight: number): number {
  const answers = requests.split(' ').map((sources, request) => {
    return [...sources].map((letter) => ({ source: letter.charCodeAt(0), sentBefore: request + 1 + inFlight }));
  });
  return countTakeovers(answers);
}

test('one master after the other needs one takeover each', () => {
  assert.equal(takeoversIn('a a a', 0), 0);
  assert.equal(takeoversIn('a a b b c a', 0), 3);
});

test('both masters may answer the requests that are under way during a takeover', () => {
  assert.equal(takeoversIn('a ab b', 0), 1);
  assert.equal(takeoversIn('a ba b', 0), 1);
  assert.equal(takeoversIn('a ab ab ab b', 2), 1);
  assert.equal(takeoversIn('a b a b', 1), 1);
});

test('an old master that answers a later request would need another takeover', () => {
  assert.equal(takeoversIn('a b a b', 0), 3);
  assert.equal(takeoversIn('a b ab b', 0), 3);
  assert.equal(takeoversIn('a ab ab ab ab b', 2), 2);
});

test('two instances that both keep answering need ever more takeovers', () => {
  const both = (requests: number) => takeoversIn(Array(requests).fill('ab').join(' '), 4);
  assert.ok(both(100) >= 20);
  assert.ok(both(1_000) >= 200);
});
