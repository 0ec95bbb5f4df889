import assert from 'node:assert/strict';
import { test } from 'node:test';
import { handInLook, presentItems } from './hand-in-words.ts';

const received = { sha1: 'a', sentBy: 'teacher', added: 1 };
const sent = (delivery) => ({ added: 2, delivery: { to: ['teacher'], done: 1, missing: [], ...delivery } });

test('only what has reached the sender of an item counts as handed in', () => {
  assert.equal(handInLook(received, sent({})).tone, 'ok');
  assert.equal(handInLook(received, sent({ to: ['10.0.0.1'], toNames: ['teacher'] })).tone, 'ok');
  assert.equal(handInLook(received, sent({ to: ['neighbour'] })), undefined);
  assert.equal(handInLook(received, sent({ to: ['teacher', 'neighbour'] })), undefined);
  const waiting = sent({ done: 0, missing: [{ reason: 'no answer' }] });
  assert.equal(handInLook(received, waiting).label, 'Not handed in yet. teacher: no answer');
  assert.match(handInLook(received, sent({ isUnchanged: true })).label, /changed nothing/);
});

test('a new class hides the copy of the earlier one, and no other item', () => {
  const item = (sha1, added, handOut, sentBy = 'teacher') => ({ sha1, added, handOut, sentBy });
  const [exam, quiz] = ['e', 'f'].map((digit) => digit.repeat(16));
  const items = [
    item('second class', 5, `${exam}2`),
    item('first class', 1, `${exam}1`),
    item('quiz', 2, `${quiz}1`),
    item('older release', 3, undefined),
    item('impostor', 6, `${exam}3`, 'pc-2'),
  ];
  assert.deepEqual(
    presentItems(items).map(({ sha1 }) => sha1),
    ['impostor', 'second class', 'older release', 'quiz'],
  );
});
