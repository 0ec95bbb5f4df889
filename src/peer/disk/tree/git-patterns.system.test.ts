import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { devNull } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { missingPrograms } from '../../../../test/harness/programs.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { nowNs } from './found-entries.ts';
import { IGNORE_FILE } from './ignore-rules.ts';
import { scanFolder } from './scan-folder.ts';
import { makeEntries } from './testing/disk-tree.ts';

const FOLDERS = ['', 'a/', 'd/', 'da/', 'Icon/', '.d/', 'a/d/', 'd/a/', 'd/d/', 'da/a/', 'd/a/d/', '\u00e4/'];
const NAMES = ['b', 'ab', 'db', 'a.b', '.b', 'b ', '#b', '!b', '[b]', '*', '\u00e4b'];
const PLAIN = ['a', 'b', 'd', 'a', 'b', 'd', '/', '/', '/', '*', '*', '**', '**/', '/**', '.', ' ', '#', '!', '\u00e4'];
const ESCAPED = ['\\', '\\ ', '\\*', '\\#', '\\!', '\\['];
const ONE_CHARACTER = ['?', '[a-d]', '[!a]', '[^b]', '[]b]', '[[:alpha:]]', '[\u00e4b]', '[', ']'];

const pattern = fc.array(fc.constantFrom(...PLAIN, ...PLAIN, ...ESCAPED, ...ONE_CHARACTER), {
  minLength: 1,
  maxLength: 5,
});
const line = fc.tuple(fc.constantFrom('', '', '!'), pattern, fc.constantFrom('\n', '\n', '\r\n', '\nIcon\r\r\n'));
const text = fc.array(line, { maxLength: 4 }).map((lines) => lines.flat(2).join(''));

test('ignore files leave out what git does, and more only where a pattern has two readings', {
  skip: missingPrograms('git'),
}, async () => {
  const top = temporaryFolder();
  const path = makeEntries(join(top, 'work'), ...FOLDERS.flatMap((folder) => NAMES.map((name) => folder + name)));
  const env = { PATH: process.env.PATH, GIT_DIR: join(top, 'git'), GIT_WORK_TREE: path, GIT_CONFIG_SYSTEM: devNull };
  const git = (...args: string[]) => execFileSync('git', args, { cwd: path, env, encoding: 'utf8' });
  git('init', '--quiet');
  const property = fc.property(fc.tuple(text, text, text), (texts) => {
    for (const [index, folder] of ['', 'd', 'd/a'].entries())
      writeFileSync(join(path, folder, IGNORE_FILE), texts[index]);
    const theirs = new Set(
      git('ls-files', '-z', '--others', `--exclude-per-directory=${IGNORE_FILE}`).split('\0').slice(0, -1),
    );
    const ours = new Set<string>();
    scanFolder({ path, beganNs: nowNs(), onFile: (file) => ours.add(file.path.join('/')), isCancelled: () => false });
    assert.deepEqual([...ours.difference(theirs)], [], 'shared, although git ignores them');
    const lacking = [...theirs.difference(ours)];
    // Git's releases disagree about `d**`, `\/` is read widely, and git takes `?` and brackets for one byte.
    if (texts.some((each) => /[^/*\n]\*\*|\\\//.test(each))) return;
    assert.deepEqual(
      texts.some((each) => /[?[]/.test(each)) ? lacking.filter((each) => !each.includes('\u00e4')) : lacking,
      [],
    );
  });
  await fc.assert(property, { numRuns: 200 });
});
