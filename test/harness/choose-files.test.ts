import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../src/runtime/testing/storage-faults.ts';
import { chooseFiles } from '../choose-files.ts';

const root = temporaryFolder();
mkdirSync(join(root, 'src'));
for (const name of ['src/a', 'src/b.system', 'src/c.timing', 'src/d.soak', 'other']) {
  writeFileSync(join(root, `${name}.test.ts`), '');
}
const ALL = ['quick', 'system', 'timing'] as const;

test('each file of a folder runs or is reported, however the folder is written', () => {
  for (const folder of ['src', './src', join(root, 'src')]) {
    assert.deepEqual(chooseFiles(ALL, [folder], root), {
      runs: [
        { tier: 'quick', files: ['src/a.test.ts'] },
        { tier: 'system', files: ['src/b.system.test.ts'] },
        { tier: 'timing', files: ['src/c.timing.test.ts'] },
      ],
      notes: ['Not run: 1 file of the soak tier. Use: npm run test:soak -- --only platforms src'],
    });
  }
});

test('a text that matches nothing, or a file of another tier, gets a note', () => {
  assert.deepEqual(chooseFiles(['quick'], ['src/b', 'typo'], root).notes, [
    'No test file has "typo" in its path.',
    'Not run: 1 file of the system tier. Use: npm run test:all -- src/b typo',
  ]);
});

test('without a text, only the command for all tests mentions what it leaves out', () => {
  assert.deepEqual(chooseFiles(['quick'], [], root).notes, []);
  assert.match(chooseFiles(ALL, [], root).notes.join(), /1 file of the soak tier/);
});
