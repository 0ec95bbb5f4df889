import assert from 'node:assert/strict';
import { test } from 'node:test';
import { handInLook, isHandInOf, presentItems } from './hand-in-words.ts';

const received = { id: 'exam', sentBy: 'teacher', handOut: 'first', added: 1 };
const sent = (delivery, id = 'exam') => ({
  id,
  name: 'answers.odt',
  isShared: true,
  added: 2,
  delivery: { to: ['teacher'], done: 1, missing: [], ...delivery },
});

test('a hand-in is the item or names its hand-out, and goes only to its sender', () => {
  assert.ok(isHandInOf(received, sent({})));
  assert.ok(isHandInOf(received, sent({ to: ['10.0.0.1'], toNames: ['teacher'] })));
  assert.ok(isHandInOf(received, sent({ answerTo: 'first' }, 'other')));
  assert.ok(!isHandInOf(received, sent({ answerTo: 'second' }, 'other')));
  assert.ok(!isHandInOf({ ...received, handOut: undefined }, sent({}, 'other')));
  assert.ok(!isHandInOf(received, sent({ to: ['teacher', 'neighbour'] })));
});

test('a hand-in that waits for its sender is known by the address', () => {
  const item = { ...received, replyTo: '10.0.0.12@0123456789abcdef' };
  assert.ok(isHandInOf(item, sent({ to: ['10.0.0.12'] })));
  assert.ok(!isHandInOf(item, sent({ to: ['10.0.0.1'] })));
});

test('only what has arrived counts as handed in', () => {
  assert.match(handInLook(received, sent({}, 'other')).label, /^Handed in answers\.odt as it was at/);
  const waiting = sent({ done: 0, missing: [{ reason: 'no answer' }] });
  assert.equal(handInLook(received, waiting).label, 'Not yet handed in. teacher: no answer');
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
