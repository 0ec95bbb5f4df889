import assert from 'node:assert/strict';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { prepareNumbered } from './numbered-parameters.ts';

test('numbered parameters may repeat and come in any order, and Node sees none of them', () => {
  using db = new DatabaseSync(':memory:');
  const statement = prepareNumbered(db, 'SELECT ?2 || ?1 || ?2 AS text');
  assert.doesNotMatch(statement.sourceSQL, /\?\d/);
  const rows = [statement.get('a', 'b'), ...statement.all('c', 'd'), ...statement.iterate('e', 'f')];
  const texts = rows.map((row) => row?.text);
  assert.deepEqual(texts, ['bab', 'dcd', 'fef']);
});
