import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withHandOut } from './hand-outs.ts';
import { roomOf } from './room.ts';

const HOUR = 3_600_000;
const pc = (n, other = {}) => {
  const likeness = { machine: `m${n}`, name: `pc-${n}`, host: `10.0.0.${n}` };
  return { id: `m${n}`, ...likeness, labels: ['lab'], isPresent: true, contact: { hello: {} }, ...other };
};
const off = (n, other = {}) => pc(n, { id: `m${n}@10.0.0.${n}`, isPresent: false, contact: undefined, ...other });
const answer = (n, hour, state = 'seeding') => ({ sha1: `${n} ${hour}`, sentBy: `pc-${n}`, added: hour * HOUR, state });
const room = (facts) => roomOf({ followers: [], contents: [], offers: [], today: 0, ...facts });
const handedIn = (facts) => room(facts).map(({ handIn }) => handIn?.state);

/** @param commands targets by hour */
function deliveryTo(machines, commands = { 9: 'lab' }) {
  return {
    recipients: machines.map(({ id, name, state = 'done' }) => ({ id, name, state, reason: null })),
    lines: new Map(machines.map((each) => [each.id, { ...each, targets: ['lab'], outcome: {} }])),
    handOuts: Object.entries(commands).reduce((all, [hour, to]) => withHandOut(all, [to], hour * HOUR), []),
  };
}

test('a machine keeps its place, its ID and its outcome while it is off, and after the sender restarts', () => {
  for (const inTable of [pc, off]) {
    for (const inDelivery of [pc, off]) {
      const rows = room({ machines: [pc(10), inTable(2)], delivery: deliveryTo([inDelivery(2)]) });
      const shown = rows.map(({ id, recipient }) => `${id} ${recipient?.state}`);
      assert.deepEqual(shown, ['m2@10.0.0.2 done', 'm10@10.0.0.10 undefined']);
    }
  }
});

test('clones have their own outcomes, and a file under their name counts for neither', () => {
  const machines = [pc(1), pc(1, { id: 'm1-2', host: '10.0.0.2', state: 'declined' })];
  const rows = room({ machines, delivery: deliveryTo(machines.toReversed()), contents: [answer(1, 10)] });
  const shown = rows.map(({ recipient, handIn }) => `${recipient.state} ${handIn.state}`);
  assert.deepEqual(shown, ['done ambiguous', 'declined ambiguous']);
});

test('a namesake does not seem to have what another machine received', () => {
  const rows = room({ machines: [pc(2, { name: 'pc-1' })], delivery: deliveryTo([off(1)]) });
  assert.equal(rows.find(({ presence }) => presence === 'present').recipient, undefined);
});

for (const [story, commands, expected] of [
  ['a correction keeps the hand-ins', { 9: 'lab', 11: 'lab' }, ['done', 'done']],
  ['so does one to other targets', { 9: 'lab', 11: 'all' }, ['done', 'done']],
  ['answers from before the exam do not count', { 11: 'lab' }, ['none', 'none']],
  ['the same path on the next day is a new exam', { 9: 'lab', 33: 'lab' }, ['none', 'none']],
  ['a resit on the next day concerns only its machine', { 9: 'lab', 33: 'pc-2' }, ['done', 'none']],
]) {
  test(story, () => {
    const machines = [pc(1), pc(2)];
    const contents = [answer(1, 10), answer(2, 10)];
    assert.deepEqual(handedIn({ machines, delivery: deliveryTo(machines, commands), contents }), expected);
  });
}

test('the folder of another task is no answer to this one', () => {
  const machines = [pc(1), pc(2)];
  const contents = ['exam', 'quiz'].map((name, index) => ({ ...answer(index + 1, 10), name }));
  const delivery = { ...deliveryTo(machines), otherFolders: new Set(['exam']) };
  assert.deepEqual(handedIn({ machines, delivery, contents }), ['none', 'done']);
});

test('without a delivery, the whole files of today count', () => {
  const contents = [answer(1, 10), answer(2, 34), answer(3, 34, 'downloading')];
  const offers = [{ from: 'pc-4', isPrivate: true }];
  const facts = { machines: [pc(1), pc(2), pc(3), pc(4)], contents, offers, today: 24 * HOUR };
  assert.deepEqual(handedIn(facts), ['none', 'done', 'incomplete', 'offered']);
});

test('a pupil expects nothing from the teacher', () => {
  assert.deepEqual(handedIn({ machines: [pc(1), pc(2)], contents: [answer(1, 10)] }), [undefined, undefined]);
  const machines = [pc(1, { labels: [] })];
  assert.deepEqual(handedIn({ machines, delivery: deliveryTo(machines), contents: [answer(1, 10)] }), [undefined]);
});

test('no claimed name leads a file to other machines', () => {
  const targetOf = (machine) => room({ machines: [machine, pc(9)] }).find(({ id }) => id.startsWith('m1')).target;
  for (const name of ['ALL', 'lab', 'lab.local', 'pc-9', '10.0.0.7']) {
    assert.equal(targetOf(pc(1, { name })), '10.0.0.1@m1');
    assert.equal(targetOf(off(1, { name })), '10.0.0.1@m1');
    assert.equal(targetOf(pc(1, { name, contact: undefined })), undefined);
  }
});

test('a file that has arrived does not hide one that is still missing', () => {
  const machines = [pc(1), pc(2), pc(3)];
  const drafts = [answer(1, 10), answer(2, 10), answer(3, 10, 'downloading')];
  const contents = [answer(1, 11, 'downloading'), answer(3, 11), ...drafts];
  const offers = [{ from: 'pc-2', isPrivate: true }];
  const states = handedIn({ machines, delivery: deliveryTo(machines), contents, offers });
  assert.deepEqual(states, ['incomplete', 'offered', 'incomplete']);
});
