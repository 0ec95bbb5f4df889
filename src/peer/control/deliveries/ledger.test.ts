import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Ledger } from './ledger.ts';

const entry = (host, state?) => ({ machine: 'm', name: 'pc', host, targets: ['lab'], outcome: state && { state } });
const seen = (id, host, state, more = {}) => ({
  ...entry(host),
  id,
  state,
  addresses: [],
  presence: 'there',
  isListed: true,
  ...more,
});
const remembered = (host) => seen(`m@${host}`, host, 'silent', { presence: 'remembered', isListed: false });
const [A, B, C] = ['192.0.2.1', '192.0.2.2', '192.0.2.3'];

function statesAfter(ledger, ...sightings) {
  ledger.merge(
    sightings.filter(({ targets }) => targets.length > 0),
    sightings,
    (id) => sightings.find(({ succeeds }) => succeeds === id)?.id,
  );
  return ledger.rows.map(({ state }) => state).sort();
}

test('a machine stays owed when the run forgets it, and keeps one line at a new address', () => {
  const ledger = new Ledger(['lab'], [], true);
  assert.deepEqual(statesAfter(ledger, seen('m', A, 'downloading')), ['downloading']);
  assert.deepEqual(statesAfter(ledger), ['silent']);
  const both = [seen('m', A, 'silent', { presence: 'gone', isListed: false }), seen('m-2', B, 'done')];
  assert.deepEqual(statesAfter(ledger, ...both), ['done']);
  assert.deepEqual(statesAfter(ledger, ...both), ['done']);
});

test('a served machine stays served after a restart, at any of its addresses, and whatever it reports later', () => {
  const ledger = new Ledger(['lab'], [entry(A, 'done')], true);
  assert.deepEqual(statesAfter(ledger, seen('m', 'fe80::1%eth0', 'paused', { addresses: [A] })), ['done']);
  assert.equal(ledger.settled[0].id, 'm');
});

test('a served clone at a new address reports again, and never stands in for the one that lacks it', () => {
  const ledger = new Ledger(['lab'], [entry(B), entry(A, 'done')], true);
  assert.deepEqual(statesAfter(ledger, seen('m', C, 'silent')), ['silent', 'silent']);
  assert.deepEqual(statesAfter(ledger, seen('m', C, 'done')), ['done', 'silent']);
});

test('a remembered clone is missed beside one that answers', () => {
  const ledger = new Ledger(['lab'], [], true);
  for (const _ of [1, 2])
    assert.deepEqual(statesAfter(ledger, seen('m', A, 'done'), remembered(B)), ['done', 'silent']);
});

test('a remembered machine that returns without the label is owed nothing', () => {
  const ledger = new Ledger(['lab'], [], true);
  assert.deepEqual(statesAfter(ledger, remembered(A)), ['silent']);
  assert.deepEqual(statesAfter(ledger, seen('m', A, 'silent', { targets: [] })), []);
});

test('another machine that takes the address of a recipient gets nothing', () => {
  const ledger = new Ledger([A], [{ ...entry(A), targets: [A] }], true);
  const moved = seen('m', B, 'silent', { targets: [] });
  for (const _ of [1, 2])
    ledger.merge([], [moved, seen('x', A, 'silent', { machine: 'x', name: 'other', targets: [A] })], () => undefined);
  assert.deepEqual([[...ledger.strangers], ledger.rows.map(({ name }) => name)], [['x'], ['pc']]);
});

test('a machine that moves within seconds ends with one line, but a known clone replaces no other', () => {
  for (const [entries, expected] of [
    [[], ['done']],
    [
      [entry(A), entry(B)],
      ['done', 'silent'],
    ],
  ]) {
    const ledger = new Ledger(['lab'], entries, true);
    const next = seen('m-2', B, 'done', { succeeds: 'm' });
    assert.deepEqual(statesAfter(ledger, seen('m', A, 'downloading'), next), ['done', 'downloading']);
    assert.deepEqual(statesAfter(ledger, next), expected);
  }
});
