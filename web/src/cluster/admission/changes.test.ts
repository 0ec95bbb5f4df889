import assert from 'node:assert/strict';
import { test } from 'node:test';
import { adding, modeWarnings, removing } from './changes.ts';

const SHA1 = 'a'.repeat(40);

function summaryOf(mode, sizes = {}, followed = []) {
  return { mode, sizes: { allow: 0, deny: 0, ...sizes }, blockedNetworks: [], followed };
}

test('an addition to the allow-list says when it may have no effect', () => {
  const done = (summary) => adding('allow', [SHA1], 'it', summary).done;
  assert.equal(done(summaryOf('allow')), 'Added it to the allow-list');
  assert.match(done(summaryOf('allow', { deny: 1 })), /Blocked contents stay refused/);
  for (const mode of ['open', 'deny']) assert.match(done(summaryOf(mode)), /not in force/);
});

test('blocking warns if it brings earlier entries into force', () => {
  const warnings = (summary) => adding('deny', [SHA1], 'it', summary).warnings;
  assert.match(warnings(summaryOf('open', { deny: 3 })).join(), /already has 3 contents/);
  assert.deepEqual([warnings(summaryOf('open')), warnings(summaryOf('deny', { deny: 3 }))], [[], []]);
});

test('each change to a list that follows a file names the file', () => {
  const summary = summaryOf('deny', {}, [{ instance: 'pc-1', list: 'deny', path: '/etc/denied' }]);
  for (const { warnings } of [adding('deny', [SHA1], 'it', summary), removing('deny', SHA1, 'it', summary)]) {
    assert.match(warnings.join(), /pc-1 follows the file \/etc\/denied/);
  }
  assert.deepEqual(adding('allow', [SHA1], 'it', summary).warnings, []);
});

test('a change of the mode warns of an empty allow-list, and of contents that it unblocks', () => {
  assert.match(modeWarnings('allow', summaryOf('open')).join(), /every announce/);
  assert.deepEqual(modeWarnings('allow', summaryOf('open', { allow: 1 })), []);
  assert.deepEqual(modeWarnings('open', summaryOf('deny', { deny: 2 })), ['This unblocks 2 contents.']);
});
