import assert from 'node:assert/strict';
import { globSync, realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { filesIn } from '../../../../peer/disk/tree/found-files.ts';
import type { SourceChoices } from '../../../../peer/disk/tree/source.ts';
import { makeEntries } from '../../../../peer/disk/tree/testing/disk-tree.ts';
import { findSource } from '../../../../peer/store/create-torrent/source-files.ts';
import { temporaryFolder } from '../../../../runtime/testing/storage-faults.ts';
import { ChoiceNotes } from './choice-notes.ts';

function openFolder() {
  const data = realpathSync(temporaryFolder());
  const root = makeEntries(join(data, 'exam'), 'a', 'b.log', 'c.log', 'old/x', 'old/y', 'task');
  const notes = new ChoiceNotes(data, assert.fail);
  /** Returns the names that a command with these choices shares. */
  const share = async (choices: SourceChoices = {}) => {
    const all = { ...choices, remembered: await notes.remembered(root) };
    const { files } = await findSource(root, all);
    await notes.add(root, all);
    return [...filesIn(files)].map(({ path }) => path.join('/')).join(' ');
  };
  return { data, root, notes, share };
}

test('patterns and ticks add up, and hold until they are lifted', async () => {
  const { share } = openFolder();
  assert.equal(await share({ exclude: ['*.log'] }), 'a old/x old/y task');
  assert.equal(await share({ ticks: [{ path: 'old', isTicked: false }] }), 'a task');
  assert.equal(await share({ exclude: ['a', '!b.log'] }), 'task');
  assert.equal(await share({ include: ['b.log', 'old/y'] }), 'b.log old/y task');
  assert.equal(await share(), 'b.log old/y task');
  assert.equal(await share({ exclude: ['*.log'] }), 'old/y task');
  assert.equal(await share({ include: [''], exclude: ['task'] }), 'a b.log c.log old/x old/y');
  assert.equal(await share(), 'a b.log c.log old/x old/y');
});

test("an editor's copy stays with its original, unless the user names it", async () => {
  const { root, share } = openFolder();
  assert.equal(await share({ exclude: ['*.log', '.x'], ticks: [{ path: 'a', isTicked: false }] }), 'old/x old/y task');
  makeEntries(root, 'a~', '#a#', '.a.swp', 'b.log.BAK', 'c.log.orig', '.x.swo', '.env~', 'task~', 'old/a~');
  assert.equal(await share(), 'old/a~ old/x old/y task task~');
  assert.equal(await share({ exclude: ['task', 'a'], include: ['task~', '#a#'] }), '#a# old/x old/y task~');
  assert.equal(await share(), '#a# old/x old/y task~');
  assert.equal(await share({ include: [''], exclude: ['*', '!*.BAK'] }), 'b.log.BAK');
});

test('an exclusion outlasts many commands, and repeating it stores nothing more', async () => {
  const { root, notes, share } = openFolder();
  await share({ exclude: ['a'] });
  for (let count = 0; count < 20; count++) await share({ exclude: ['*.log'], include: ['c.log'] });
  assert.equal(await share(), 'c.log old/x old/y task');
  assert.equal((await notes.remembered(root)).length, 2);
});

test('a note of a command that did not apply earlier exclusions does not lift them', async () => {
  const { root, notes, share } = openFolder();
  await notes.rewrite(root, () => [{ exclude: ['*.log', 'old'] }, { exclude: [] }]);
  assert.equal(await share(), 'a task');
});

test('a damaged memory stops the share', async () => {
  const { data, share } = openFolder();
  await share({ exclude: ['a'] });
  writeFileSync(globSync(join(data, 'versions/choices/*'))[0], '[{');
  await assert.rejects(share(), { code: 'NOT_READABLE', message: /delete that file/ });
});
