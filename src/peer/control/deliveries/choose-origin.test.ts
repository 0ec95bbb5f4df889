import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Lineage } from '../../content/signing/lineages.ts';
import { chooseOrigin, type OriginQuestion } from './choose-origin.ts';

const machines = [{ name: 'anna.example', labels: ['room'], host: '10.0.0.2' }];
const HELD = { heldBy: ['anna.example'] };
const PLAIN = { ...HELD, isExact: false };
const BLOCKED = { blockedAt: ['anna.example'] };

function from(origin: string, rest: Partial<Lineage> = {}): Lineage {
  return { origin, source: origin, to: ['room'], isExact: true, heldBy: [], blockedAt: [], ...rest };
}

function chosen(lineages: Lineage[], rest: Partial<OriginQuestion> = {}): string {
  return chooseOrigin(lineages, { source: 'own', to: ['room'], isExact: true, mayLackNotes: false, machines, ...rest });
}

test('an update continues an earlier delivery, by whatever target it names one of its machines', () => {
  for (const lineage of [from('first'), from('first', HELD), from('first', PLAIN)]) {
    for (const target of ['room', 'ROOM', 'anna', 'anna.local', '10.0.0.2', 'all'])
      assert.equal(chosen([lineage], { to: [target] }), 'first', target);
    assert.equal(chosen([lineage], { to: ['ben'] }), 'own');
  }
});

test('a path updates its own copy, and otherwise the one that was updated before', () => {
  assert.equal(chosen([from('first', HELD), from('own', PLAIN)]), 'own');
  assert.equal(chosen([from('trial', PLAIN), from('first', HELD), from('own')]), 'first');
});

test('a key that did not get the name is not tried again', () => {
  assert.equal(chosen([from('first', BLOCKED)]), 'own');
});

test('a path that an earlier release has shared keeps its key until that fails', () => {
  const old = { mayLackNotes: true };
  assert.equal(chosen([from('trial', PLAIN), from('other')], old), 'own');
  assert.equal(chosen([from('first', PLAIN), from('own', BLOCKED)], old), 'first');
});

test('other modes continue only what the same folder has delivered', () => {
  assert.equal(chosen([from('first', HELD)], { isExact: false }), 'own');
  assert.equal(chosen([from('first', { ...HELD, source: 'own' })], { isExact: false }), 'first');
});
