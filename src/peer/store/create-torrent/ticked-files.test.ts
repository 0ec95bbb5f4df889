import assert from 'node:assert/strict';
import { symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { filesIn } from '../../disk/tree/found-files.ts';
import { IGNORE_FILE, ignoreRules } from '../../disk/tree/ignore-rules.ts';
import { makeEntries } from '../../disk/tree/testing/disk-tree.ts';
import { findSource, type ScanOptions } from './source-files.ts';

const exam = (...entries: string[]) => makeEntries(join(temporaryFolder(), 'exam'), './', ...entries);
const on = (path: string) => ({ path, isTicked: true });
const off = (path: string) => ({ path, isTicked: false });

async function shared(path: string, options: ScanOptions): Promise<string[]> {
  return Array.from(filesIn((await findSource(path, options)).files), (file) => file.path.join('/'));
}

describe('A tick', () => {
  it('names exactly one path, whatever its characters', { skip: process.platform !== 'linux' }, async () => {
    const odd = [
      '*',
      'a*',
      'a?',
      '[ab]',
      '!a',
      '#a',
      ' a',
      'a ',
      '**',
      'A',
      '\u00e9',
      'e\u0301',
      '\uff3c',
      '\u{1f600}',
    ];
    const names = [...odd, 'a', 'ab', 'exam/a', 'in/a'];
    const path = exam('exam/', 'in/');
    for (const name of names) writeFileSync(join(path, name), 'x');
    for (const name of names) {
      const others = names.filter((each) => each !== name);
      assert.deepEqual((await shared(path, { ticks: [off(name)] })).sort(), others.sort(), name);
    }
  });

  it('brings back one file of an unticked or excluded folder, and nothing beside it', async () => {
    const path = exam('questions', 'private/marks', 'private/old/hint', 'private/old/solutions');
    for (const options of [
      { ticks: [off('private'), on('private/old/hint')] },
      { ticks: [on('private/old/hint')], exclude: ['private'] },
      { ticks: [off(''), on('questions'), on('private/old/hint')] },
    ]) {
      assert.deepEqual(await shared(path, options), ['private/old/hint', 'questions']);
      // A watcher asks these rules which changes matter.
      const isLeftOut = ignoreRules(await findSource(path, options));
      const paths = ['private/old/hint', 'private/old/later', 'private/later'];
      assert.deepEqual(
        paths.map((each) => isLeftOut(each.split('/'), false)),
        [false, true, true],
      );
    }
  });

  it('replaces the earlier ticks below it, and overrules no ignore file', async () => {
    const path = exam('a', 'in/b', 'in/c');
    assert.deepEqual(await shared(path, { ticks: [on('in/b'), off('in')] }), ['a']);
    writeFileSync(join(path, IGNORE_FILE), `c\n${IGNORE_FILE}`);
    assert.deepEqual(await shared(path, { ticks: [off('in/b'), on('in'), on('in/c')] }), ['a', 'in/b']);
  });

  it('reaches behind a followed link', { skip: process.platform === 'win32' }, async () => {
    const path = exam('a', '../outside/b', '../outside/c');
    symlinkSync('../outside', join(path, 'link'));
    assert.deepEqual(await shared(path, { followLinks: true, ticks: [off('link'), on('link/b')] }), ['a', 'link/b']);
  });
});
