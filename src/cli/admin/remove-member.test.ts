import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findMember } from './remove-member.ts';

const members = [
  { id: 'aaaaaaaa-1', name: 'films-1', alive: true },
  { id: 'bbbbbbbb-2', name: 'films-1', alive: false },
  { id: 'cccccccc-3', name: 'twin', alive: false },
  { id: 'dddddddd-4', name: 'twin', alive: false },
  { id: 'eeeeeeee-5', name: '', alive: false },
];
const find = (name) => findMember({ members }, name).id;

test('a name means the dead member, not its replacement', () => {
  assert.equal(find('films-1'), 'bbbbbbbb-2');
});

test('an id may be as short as the list shows it', () => {
  assert.equal(find('eeeeeeee'), 'eeeeeeee-5');
  assert.equal(find('cccccccc-3'), 'cccccccc-3');
});

test('never guesses which member is meant', () => {
  assert.throws(() => find('twin'), { code: 'AMBIGUOUS', message: /cccccccc-3, dddddddd-4$/ });
  for (const name of ['e', 'films']) assert.throws(() => find(name), { code: 'NO_MEMBER', message: /eeeeeeee-5/ });
});
