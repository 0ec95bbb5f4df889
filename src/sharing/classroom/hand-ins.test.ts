import assert from 'node:assert/strict';
import { test } from 'node:test';
import { answersOf, countOf } from './hand-in-counts.ts';
import { collectionsOf } from './hand-ins.ts';

const pc = (n, other = {}) => ({ machine: `m${n}`, name: `pc-${n}`, host: `10.0.0.${n}`, labels: ['room'], ...other });
const machines = [1, 2, 3, 4].map((n) => pc(n));
const handOut = (id, since, other = {}) => ({ id, path: `/home/${id}`, to: ['room'], since, series: '', ...other });
let files = 0;
const file = (n, added, other = {}) => {
  const sha1 = String(files++);
  return { sha1, sentBy: `pc-${n}`, added, state: 'seeding', folder: '/downloads', savedAs: sha1, ...other };
};
const answer = (n, to, added, other = {}) =>
  file(n, added, { answerTo: [{ handOut: to, machine: `m${n}`, isUnchanged: false, ...other }] });
const collect = (facts) => collectionsOf({ machines, offers: [], contents: [], handOuts: [], ...facts });
const labels = (facts) => collect(facts).ofLabels.map(countOf);
const counts = (facts) =>
  collect(facts)
    .ofHandOuts.map(countOf)
    .map(({ handOut, done, total }) => `${handOut.id} ${done}/${total}`);

test('only a whole file counts as handed in', () => {
  const contents = [answer(1, 'exam', 5), answer(1, 'exam', 6), { ...answer(2, 'exam', 7), state: 'downloading' }];
  const missing = [
    { name: 'pc-2', reason: 'its file has not arrived whole' },
    { name: 'pc-3', reason: 'its offer waits for you to accept it' },
    { name: 'pc-4', reason: 'has handed in nothing' },
  ];
  const offers = [{ from: 'pc-3', isPrivate: true, answerTo: 'exam' }];
  const counted = labels({ handOuts: [handOut('exam', 1)], contents, offers });
  assert.partialDeepStrictEqual(counted, [{ label: 'room', since: 1, done: 1, total: 4, missing }]);
});

test('a file that has arrived does not hide one that is still missing', () => {
  const contents = [answer(1, 'exam', 2), { ...answer(1, 'exam', 3), state: 'downloading' }, answer(2, 'exam', 2)];
  const offers = [{ from: 'pc-2', isPrivate: true, answerTo: 'exam' }];
  assert.deepEqual(counts({ handOuts: [handOut('exam', 1)], contents, offers }), ['exam 0/4']);
});

test('an answer counts for the hand-out that it names, whenever it comes', () => {
  const handOuts = [handOut('exam', 10), handOut('quiz', 20)];
  const contents = [answer(1, 'exam', 5), answer(2, 'exam', 30), answer(3, 'quiz', 30)];
  assert.deepEqual(counts({ handOuts, contents }), ['quiz 1/4', 'exam 2/4']);
});

test('a file or offer that names no hand-out of this user neither counts, nor changes an answer', () => {
  const others = [file(1, 30), file(2, 30, { state: 'downloading' }), answer(3, 'unknown', 30)];
  const facts = { handOuts: [handOut('exam', 10)], offers: [{ from: 'pc-2', isPrivate: true }] };
  assert.deepEqual(counts({ ...facts, contents: [...others, answer(2, 'exam', 20)] }), ['exam 1/4']);
  assert.deepEqual([labels({ ...facts, contents: others }), labels({ contents: others })], [[], []]);
});

test('a label has the count of the hand-out that its latest file answers', () => {
  const handOuts = [handOut('exam', 10), handOut('quiz', 20), handOut('hints', 40)];
  const contents = [answer(1, 'exam', 11), answer(2, 'exam', 12), answer(3, 'quiz', 30)];
  const [{ handOut: counted, done, total }] = labels({ handOuts, contents });
  assert.deepEqual([counted.id, done, total], ['quiz', 1, 4]);
});

test('a machine is unchanged only if all its answers are', () => {
  const blank = (n) => answer(n, 'exam', 2, { isUnchanged: true });
  const contents = [blank(1), blank(2), answer(2, 'exam', 3)];
  const [{ done, unchanged }] = collect({ handOuts: [handOut('exam', 1)], contents }).ofHandOuts.map(countOf);
  assert.deepEqual([done, unchanged], [2, ['pc-1']]);
});

test('an answer counts for a renamed machine, and for one that nobody expected', () => {
  const contents = [{ ...answer(1, 'exam', 2), sentBy: 'anna' }, answer(9, 'exam', 2)];
  assert.deepEqual(counts({ handOuts: [handOut('exam', 1)], contents }), ['exam 2/5']);
});

test('one answer does not count for two clones, but is listed once', () => {
  const clones = [pc(1), pc(1, { host: '10.0.0.2' })];
  const facts = { machines: clones, handOuts: [handOut('exam', 1)], contents: [answer(1, 'exam', 2)] };
  assert.deepEqual(counts(facts), ['exam 0/2']);
  assert.equal(answersOf(collect(facts).ofHandOuts[0]).length, 1);
});

test('the logins of a machine count once, and namesakes at other addresses count separately', () => {
  const contents = [answer(1, 'exam', 2, { machine: 'anna' })];
  const anna = (other) => pc(1, { machine: 'anna', ...other });
  const lines = (...logins) => logins.map((each) => ({ ...each, targets: ['room'] }));
  const given = (...logins) => [handOut('exam', 1, { owed: lines(...logins), listedTo: ['room'] })];
  const moved = anna({ host: '10.0.0.9' });
  assert.deepEqual(counts({ machines: [pc(1), anna()], handOuts: given(pc(1), anna()), contents }), ['exam 1/1']);
  assert.deepEqual(counts({ machines: [pc(1)], handOuts: given(pc(1), moved), contents }), ['exam 1/1']);
  assert.deepEqual(counts({ machines: [pc(1), moved], handOuts: given(pc(1), moved), contents }), ['exam 1/2']);
});

test('a correction for some machines does not shrink the count', () => {
  const corrected = { to: ['room', 'pc-1'], listedTo: ['pc-1'], owed: [{ ...pc(1), targets: ['pc-1'] }] };
  assert.deepEqual(counts({ handOuts: [handOut('exam', 1, corrected)] }), ['exam 0/4']);
});

test('a pupil collects nothing from the teacher or a neighbour', () => {
  const teacher = pc(0, { name: 'teacher', labels: [] });
  const handOuts = [handOut('essay', 1, { to: ['teacher'] }), handOut('exam', 1, { to: ['teacher'], isAnswer: true })];
  const marked = { ...answer(0, 'exam', 2), sentBy: 'teacher' };
  const contents = [file(0, 2, { sentBy: 'teacher' }), file(1, 2), marked];
  const facts = { machines: [teacher, ...machines], handOuts, contents };
  assert.deepEqual(collect(facts), { ofHandOuts: [], ofLabels: [] });
});
