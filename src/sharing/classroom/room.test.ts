import assert from 'node:assert/strict';
import { test } from 'node:test';
import { collectionsOf } from './hand-ins.ts';
import { roomOf } from './room.ts';

const pc = (n, other = {}) => {
  const likeness = { machine: `m${n}`, name: `pc-${n}`, host: `10.0.0.${n}` };
  return { id: `m${n}`, ...likeness, labels: ['lab'], isPresent: true, contact: { hello: {} }, ...other };
};
const off = (n, other = {}) => pc(n, { id: `m${n}@10.0.0.${n}`, isPresent: false, contact: undefined, ...other });
const answer = (n, machine = `m${n}`) => {
  const answerTo = [{ handOut: 'exam', machine, isUnchanged: false }];
  return { sha1: machine, sentBy: `pc-${n}`, added: 2, state: 'seeding', answerTo };
};

function room({ machines, delivery, contents = [] }) {
  const owed = [...(delivery?.lines.values() ?? [])];
  const handOuts = [{ id: 'exam', path: '/exam', to: ['lab'], listedTo: ['lab'], since: 1, owed }];
  const { ofHandOuts: collections } = collectionsOf({ machines, contents, handOuts, offers: [] });
  return roomOf({ machines, delivery, contents, collections, followers: [] });
}

function deliveryTo(machines) {
  return {
    recipients: machines.map(({ id, name, state = 'done' }) => ({ id, name, state, reason: null })),
    lines: new Map(machines.map((each) => [each.id, { ...each, targets: ['lab'], outcome: {} }])),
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
  const rows = room({ machines, delivery: deliveryTo(machines.toReversed()), contents: [answer(1)] });
  const shown = rows.map(({ recipient, handIn }) => `${recipient.state} ${handIn.state}`);
  assert.deepEqual(shown, ['done ambiguous', 'declined ambiguous']);
});

test('a namesake does not seem to have what another machine received', () => {
  const rows = room({ machines: [pc(2, { name: 'pc-1' })], delivery: deliveryTo([off(1)]) });
  assert.equal(rows.find(({ presence }) => presence === 'present').recipient, undefined);
});

test('the next login takes the row of its machine, and inherits neither the exam nor the answer', () => {
  for (const host of ['10.0.0.1', 'fe80::1']) {
    const next = pc(1, { id: 'next', machine: 'next', host });
    const [row, ...others] = room({ machines: [next], delivery: deliveryTo([off(1)]), contents: [answer(1)] });
    assert.deepEqual([row.presence, row.recipient, row.handIn.state, others], ['present', undefined, 'none', []]);
    assert.deepEqual(row.otherLogins, [{ isPresent: false, text: 'complete', handIn: { since: 1, state: 'done' } }]);
  }
});

test('of two peers that run on one machine, the row describes the one that has started last', () => {
  const login = (id, startedAt) => pc(1, { id, machine: id, contact: { hello: { startedAt } } });
  const logins = [login('anna', 100), login('ben', 200)];
  for (const machines of [logins, logins.toReversed()]) {
    const rows = room({ machines, delivery: deliveryTo(machines), contents: [answer(1, 'ben')] });
    const shown = rows.map(({ target, handIn, otherLogins }) => [target, handIn.state, otherLogins[0].handIn.state]);
    assert.deepEqual(shown, [['10.0.0.1@ben', 'done', 'none']]);
  }
});

test('two machines of one name have two rows, and so have two peers with different labels', () => {
  assert.equal(room({ machines: [pc(1), pc(1, { id: 'two', machine: 'two', labels: ['farm'] })] }).length, 2);
  assert.equal(room({ machines: [pc(1), pc(2, { name: 'pc-1' })] }).length, 2);
});

test('no claimed name leads a file to other machines', () => {
  const targetOf = (machine) => room({ machines: [machine, pc(9)] }).find(({ id }) => id.startsWith('m1')).target;
  for (const name of ['ALL', 'lab', 'lab.local', 'pc-9', '10.0.0.7']) {
    assert.equal(targetOf(pc(1, { name })), '10.0.0.1@m1');
    assert.equal(targetOf(off(1, { name })), '10.0.0.1@m1');
  }
});
