import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { type TestContext, test } from 'node:test';
import { SYSTEM_RANDOM } from '../../../runtime/random-source.ts';
import { UploadFolder } from './upload-folder.ts';

const QUIET = new AbortController().signal;
const nobody = () => {};

async function emptyFolder(t: TestContext): Promise<string> {
  const path = await mkdtemp(join(tmpdir(), 'swarmkeeper-uploads-'));
  t.after(() => rm(path, { recursive: true, force: true }));
  return path;
}

const body = (...parts: string[]) => Readable.from(parts.map((part) => Buffer.from(part)));

test('shows a file under its name only once it is complete', async (t) => {
  const folder = new UploadFolder(await emptyFolder(t), SYSTEM_RANDOM);
  const told: number[] = [];
  const path = await folder.receive('a', 6, body('abc', 'def'), QUIET, (bytes) => told.push(bytes));
  assert.equal(path, join(folder.path, 'a'));
  assert.deepEqual(told, [3, 6]);
});

test('leaves nothing behind of uploads with too few or too many bytes', async (t) => {
  const folder = new UploadFolder(await emptyFolder(t), SYSTEM_RANDOM);
  for (const size of [5, 7]) {
    await assert.rejects(folder.receive('a', size, body('abcdef'), QUIET, nobody), { code: 'INCOMPLETE' });
  }
  assert.deepEqual((await readdir(folder.path, { recursive: true })).sort(), ['.swarmkeeper-unfinished']);
});

test('refuses an upload that is too large for the disk before writing a byte', async (t) => {
  const folder = new UploadFolder(await emptyFolder(t), SYSTEM_RANDOM);
  await assert.rejects(folder.receive('a', Number.MAX_SAFE_INTEGER, body('x'), QUIET, nobody), { code: 'NO_ROOM' });
  assert.deepEqual(await readdir(folder.path), []);
});

test('refuses names that are hidden, too long or lead elsewhere, and numbers names that exist already', async (t) => {
  const folder = new UploadFolder(await emptyFolder(t), SYSTEM_RANDOM);
  for (const name of ['..', '.', 'a/b', '', '.swarmkeeper-unfinished', 'a\0', 'x'.repeat(256)]) {
    await assert.rejects(folder.receive(name, 1, body('x'), QUIET, nobody), { code: 'BAD_NAME' }, name);
  }
  const long = `${'é'.repeat(125)}.mkv`;
  const dotted = `a.${'b'.repeat(253)}`;
  for (const name of ['a.mkv', long, dotted]) {
    await folder.receive(name, 1, body('x'), QUIET, nobody);
    await folder.receive(name, 1, body('x'), QUIET, nobody);
  }
  const cut = `${'é'.repeat(123)} (2).mkv`;
  const expected = ['.swarmkeeper-unfinished', 'a.mkv', 'a (2).mkv', long, cut, dotted, `a.${'b'.repeat(249)} (2)`];
  assert.deepEqual((await readdir(folder.path)).sort(), expected.sort());
});

test('deletes unfinished uploads of an earlier run', async (t) => {
  const path = await emptyFolder(t);
  await mkdir(join(path, '.swarmkeeper-unfinished'));
  await writeFile(join(path, '.swarmkeeper-unfinished/half'), 'x');
  await writeFile(join(path, 'whole'), 'x');
  new UploadFolder(path, SYSTEM_RANDOM);
  assert.deepEqual(await readdir(path), ['whole']);
});

test('shows an uploaded folder only once it is complete, and numbers a name that exists already', async (t) => {
  const folder = new UploadFolder(await emptyFolder(t), SYSTEM_RANDOM);
  const id = randomUUID();
  const other = randomUUID();
  await folder.receiveInto(id, ['a', 'b'], 3, body('abc'), QUIET);
  await folder.receiveInto(id, ['c'], 0, body(), QUIET);
  for (const path of [['..', 'x'], ['a', ''], ['a/b'], []]) {
    await assert.rejects(folder.receiveInto(id, path, 1, body('x'), QUIET), { code: 'BAD_NAME' }, path.join());
  }
  await mkdir(join(folder.path, 'mine'));
  assert.equal(await folder.placeFolder(id, 'mine'), join(folder.path, 'mine (2)'));
  assert.deepEqual((await readdir(join(folder.path, 'mine (2)'), { recursive: true })).sort(), ['a', 'a/b', 'c']);
  await folder.receiveInto(other, ['a'], 1, body('x'), QUIET);
  await folder.discardFolder(other);
  await assert.rejects(folder.placeFolder(other, 'other'), { code: 'NOT_FOUND' });
});
