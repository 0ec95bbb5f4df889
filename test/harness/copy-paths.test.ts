import assert from 'node:assert/strict';
import {
  chmodSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { copyPaths } from './copy-paths.ts';
import { RunningProcess } from './running-process.ts';
import { temporaryFolder } from './start-swarmkeeper.ts';

const options = { skip: process.platform !== 'linux' && 'needs GNU tar' };

test('files, links and permissions are copied, but nothing that the list omits', options, async () => {
  await using source = await temporaryFolder();
  await using target = await temporaryFolder();
  mkdirSync(join(source.path, 'tmp'));
  chmodSync(join(source.path, 'tmp'), 0o1777);
  writeFileSync(join(source.path, 'tmp/listed'), 'text', { mode: 0o700 });
  writeFileSync(join(source.path, 'tmp/omitted'), '');
  symlinkSync('tmp', join(source.path, 'link'));

  copyPaths(source.path, ['tmp', 'tmp/listed', 'link'], target.path);

  const modeOf = (path) => statSync(join(target.path, path)).mode & 0o7777;
  assert.deepEqual(['tmp', 'tmp/listed'].map(modeOf), [0o1777, 0o700]);
  assert.deepEqual(readdirSync(join(target.path, 'tmp')), ['listed']);
  assert.equal(readFileSync(join(target.path, 'tmp/listed'), 'utf8'), 'text');
  assert.equal(readlinkSync(join(target.path, 'link')), 'tmp');
});

test('another program may work in the folders meanwhile', options, async () => {
  await using source = await temporaryFolder();
  await using target = await temporaryFolder();
  const busy = join(source.path, 'tmp');
  mkdirSync(busy);
  const script = `
    const work = process.argv[1] + '/work';
    fs.writeSync(1, 'working');
    for (;;) {
      fs.mkdirSync(work);
      fs.rmdirSync(work);
    }`;
  await using other = new RunningProcess(process.execPath, ['--eval', script, busy]);
  await other.until('it works', () => other.stdout === 'working');

  // With this many copies, the folder changes during one of them.
  copyPaths(source.path, Array(5000).fill('tmp'), target.path);

  assert.deepEqual(readdirSync(join(target.path, 'tmp')), []);
});
