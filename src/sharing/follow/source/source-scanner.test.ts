import assert from 'node:assert/strict';
import { watch } from 'node:fs';
import { chmod, link, mkdir, mkdtemp, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { fileIn } from '../../../peer/disk/tree/found-files.ts';
import { findSource } from '../../../peer/store/create-torrent/source-files.ts';
import { InProcessMachine } from '../../../peer/store/testing/in-process-machine.ts';
import { testScope } from '../../../runtime/testing/test-scope.ts';
import type { WatchFolder } from '../change-events.ts';
import { differences, SourceScanner } from './source-scanner.ts';
import { WATCH_PACE } from './watch-pace.ts';

/** A scanned folder that gets only the events that the test sends. */
async function scanned(t: TestContext) {
  const scope = testScope(t).scope.child({ machine: new InProcessMachine() });
  const top = await mkdtemp(join(tmpdir(), 'swarmkeeper-scanner-'));
  const at = (path: string) => join(top, path);
  const write = async (path: string, text = 'changed') => {
    await mkdir(dirname(at(path)), { recursive: true });
    await writeFile(at(path), text);
  };
  for (const path of ['a', 'sub/b', 'sub/c', 'twin']) await write(path, '1');
  await link(at('twin'), at('sub/twin'));
  const listeners = new Map<string, Parameters<WatchFolder>[2]>();
  const watchFolder: WatchFolder = (folder, _, listener) => {
    listeners.set(folder, listener);
    return watch(folder);
  };
  const scanner = new SourceScanner(top, { exclude: ['*.log'] }, WATCH_PACE, () => {}, scope, watchFolder);
  t.after(async () => {
    scanner.close();
    await rm(top, { recursive: true });
  });
  const scan = () => scanner.scan(t.signal);
  assert.deepEqual([(await scan()).unreported, (await scan()).unreported], [[''], []]);
  const tell = (path: string) => listeners.get(dirname(at(path)))!('rename', path.split('/').at(-1)!);
  return { scope, top, at, write, tell, scan, scanner };
}

test('checks only the files that events name, and a full scan finds the rest', async (t) => {
  const { write, tell, scan, scanner } = await scanned(t);
  for (const path of ['a', 'sub/b', 'sub/c']) await write(path);
  tell('sub/b');
  const { files } = (await scan()).source;
  assert.deepEqual(
    ['a', 'sub/b', 'sub/c'].map((path) => fileIn(files, path)?.length),
    [1, 7, 1],
  );
  scanner.invalidate();
  assert.deepEqual((await scan()).unreported, ['a', 'sub/c']);
  assert.equal(scanner.waitMs(), scanner.pollMs, 'events are no longer trusted');
});

test('scans everything after a flood of events, even if all were for excluded files', async (t) => {
  const { write, tell, scan } = await scanned(t);
  await write('sub/b');
  for (let count = 0; count < 16_384; count++) tell('run.log');
  assert.deepEqual((await scan()).unreported, ['sub/b']);
});

type Folder = Awaited<ReturnType<typeof scanned>>;
const CHANGES: [string, string[], (folder: Folder) => Promise<unknown>][] = [
  ['a new file', ['sub/new'], ({ write }) => write('sub/new')],
  ['a renamed file', ['a', 'sub/a'], ({ at }) => rename(at('a'), at('sub/a'))],
  ['a mode of a folder', ['sub'], ({ at }) => chmod(at('sub'), 0o700)],
  ['a new folder', ['new'], ({ write }) => write('new/deep/file')],
  ['a renamed folder', ['sub', 'other'], ({ at }) => rename(at('sub'), at('other'))],
  ['a folder in place of a file', ['a'], ({ at, write }) => rm(at('a')).then(() => write('a/file'))],
  ['a link in place of a file', ['a'], ({ at }) => rm(at('a')).then(() => symlink('sub/b', at('a')))],
  ['a file with two names', ['twin'], ({ write }) => write('twin')],
  ['an ignore file', ['sub/.swarmkeeperignore'], ({ write }) => write('sub/.swarmkeeperignore', 'b')],
  ['a secret', ['sub/.env'], ({ write }) => write('sub/.env')],
  ['a key of our own', ['places.key'], ({ write }) => write('places.key', 'k'.repeat(32))],
];
for (const [name, paths, change] of CHANGES) {
  test(`finds the same as a full scan after ${name}`, async (t) => {
    const folder = await scanned(t);
    await change(folder);
    for (const path of paths) folder.tell(path);
    const { source } = await folder.scan();
    const whole = await findSource(folder.top, { scope: folder.scope });
    assert.deepEqual([differences(source, whole), source.leftOut, source.secrets], [[], whole.leftOut, whole.secrets]);
  });
}
