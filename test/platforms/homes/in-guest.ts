// A day at school, with every home folder on the server. No command has an option for that.

import assert from 'node:assert/strict';
import { globSync, readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { PATIENCE_MS, School } from './school.ts';

const kind = process.env.HOME_KIND!;
const waitsForOpenFiles = kind.startsWith('smb');
const school = await School.open(kind);
const EXAMS = ['Downloads/from-pc-1/exam', 'Downloads/pc-3/from-pc-1/exam'];
const CORRECT = 'swarmkeeper send exam --to room --keep-edits';

/** Returns the texts in a folder of the pupil, as the server has them. */
function texts(folder: string): Record<string, string> {
  const top = school.onServer('pupil', folder);
  const read = (path: string) => readFileSync(`${top}/${path}`, 'utf8').trim();
  return Object.fromEntries(globSync('**/*.txt', { cwd: top }).map((path) => [path, read(path)]));
}

/** It waits, because a peer may still be reading a file that NFS then keeps as `.nfs…`. */
async function hasOnly(folder: string, expected: string) {
  const names = () => readdirSync(school.onServer('pupil', folder)).sort().join(' ');
  await school.until('a tidy folder', () => names() === expected).catch(() => {});
  assert.equal(names(), expected);
}

/** Opens the first file for writing, and the others for reading. The result can add a line, and closes them. */
async function openFiles(machine: string, ...paths: string[]) {
  const opened = paths.map((path, index) => (index === 0 ? `5>> ${path}` : `${index + 5}< ${path}`)).join(' ');
  const program = school.start(machine, `exec ${opened}; echo open; read line; [ -z "$line" ] || echo "$line" >&5`);
  await school.until('the open files', () => program.stdout.includes('open'));
  return async (line = '') => {
    program.tell(line);
    assert.equal((await program.ended(PATIENCE_MS)).code, 0);
  };
}

async function restartServer() {
  school.server.stop();
  school.server.start();
  // A command that meets the outage may fail, as any program would.
  for (const machine of ['pc-1', 'pc-2', 'pc-3']) {
    const canWrite = async () => (await school.start(machine, 'date > is-back').ended(PATIENCE_MS)).code === 0;
    await school.until('the server', canWrite);
  }
}

test('each machine gets a peer of its own, which plain commands find', async () => {
  await school.run(
    'pc-1',
    'swarmkeeper keygen --out /var/tmp/key; chmod 644 /var/tmp/key; cp /var/tmp/key key; chmod 600 key',
  );
  await school.run('pc-1', 'swarmkeeper peer --background --key-file key');
  await school.run(
    'pc-2',
    'cp /var/tmp/key key; chmod 600 key; swarmkeeper peer --background --key-file key --label room',
  );
  assert.match(await school.run('pc-3', 'swarmkeeper peer --background --label room'), /keeps its own list/);
  for (const machine of ['pc-2', 'pc-3']) await school.run(machine, 'swarmkeeper list');
});

test('a hand-out reaches Downloads, without the solutions that were deleted while they were open', async () => {
  await school.run('pc-1', 'mkdir exam; for name in a m z solutions hints; do echo 1 > exam/$name.txt; done');
  await school.run('pc-1', 'head -c 2000000 /dev/urandom > exam/data.bin');
  const close = await openFiles('pc-1', 'exam/solutions.txt', 'exam/hints.txt');
  await school.run('pc-1', `rm exam/solutions.txt exam/hints.txt; ${CORRECT}`);
  await close();
  for (const exam of EXAMS) {
    await hasOnly(exam, 'a.txt data.bin m.txt z.txt');
  }
});

test('a correction loses nothing of an open file', async () => {
  const close = await openFiles('pc-2', `${EXAMS[0]}/m.txt`);
  const send = school.start('pc-1', `for name in a m z; do echo 2 > exam/$name.txt; done; ${CORRECT}`);
  if (waitsForOpenFiles) {
    await school.until('the name of the open file', () => /pc-2.*exam\/m\.txt is open/.test(send.stderr));
    assert.match(await school.run('pc-2', 'swarmkeeper list'), /exam\/m\.txt is open/);
    assert.deepEqual(texts(EXAMS[0]), { 'a.txt': '1', 'm.txt': '1', 'z.txt': '1' });
    await close('my answer');
  }
  const { code, stderr } = await send.ended(PATIENCE_MS);
  assert.equal(code, 0, stderr);
  if (!waitsForOpenFiles) await close('my answer');
  assert.deepEqual(texts(EXAMS[1]), { 'a.txt': '2', 'm.txt': '2', 'z.txt': '2' });
  const answers = globSync('**/m*.txt', { cwd: school.onServer('pupil', EXAMS[0], '..'), withFileTypes: true });
  const found = answers.map(({ parentPath, name }) => readFileSync(`${parentPath}/${name}`, 'utf8')).sort();
  assert.deepEqual(found, ['1\nmy answer\n', '2\n']);
});

test('a follower gets each version while its user has files open', async () => {
  await school.run('pc-1', 'mkdir -p site/old; echo 1 > site/a.txt; echo 1 > site/old/b.txt');
  const watcher = school.start('pc-1', 'exec swarmkeeper share site --watch');
  await school.until('the first version', () => /version 1/.test(watcher.stdout + watcher.stderr));
  await school.run('pc-2', 'swarmkeeper get site --follow --background -o .');
  const has = (version: number) => school.until(`version ${version}`, () => textOf('site/a.txt') === String(version));
  await has(1);
  const close = await openFiles('pc-2', 'site/a.txt', 'site/old/b.txt');
  // As an editor saves. On SMB, that would delete a file which the teacher's peer still had open.
  await school.run('pc-1', 'echo 2 > saved; mv saved site/a.txt');
  await school.run('pc-1', 'until rm -r site/old; do sleep 1; done');
  if (waitsForOpenFiles) {
    await school.until('the name of the open file', () => /pc-2 waits: site\/.*txt is open/.test(watcher.stderr));
    assert.deepEqual(texts('site'), { 'a.txt': '1', 'old/b.txt': '1' });
    await close();
  }
  await has(2);
  for (const version of [3, 4]) {
    await school.run('pc-1', `echo ${version} > saved; mv saved site/a.txt`);
    await has(version);
  }
  if (!waitsForOpenFiles) await close();
  if (school.server.stop) await restartServer();
  await school.run('pc-1', 'echo 5 > site/a.txt');
  await has(5);
  await hasOnly('site', 'a.txt');
  watcher.kill('SIGTERM');
});

test('later, a correction arrives, and the pupil hands in', async () => {
  await school.run('pc-1', `echo 3 > exam/z.txt; ${CORRECT}`);
  for (const exam of EXAMS) assert.equal(texts(exam)['z.txt'], '3');
  await school.run('pc-2', `echo 42 > ${EXAMS[0]}/answer.txt; swarmkeeper send ${EXAMS[0]}/answer.txt --to pc-1`);
  assert.equal(readFileSync(school.onServer('teacher', 'Downloads/from-pc-2/answer.txt'), 'utf8'), '42\n');
});

test('a file is whole if both machines get it into the same folder', async () => {
  await school.run('pc-1', 'head -c 5000000 /dev/urandom > film; swarmkeeper share film --background');
  const gets = ['pc-2', 'pc-3'].map((machine) => school.start(machine, 'swarmkeeper get film --no-seed'));
  const ends = await Promise.all(gets.map((get) => get.ended(PATIENCE_MS)));
  const stopped = ends.filter(({ code }) => code !== 0);
  // Only working locks let one machine wait for the other.
  assert.ok(stopped.length <= (kind === 'nfs' ? 0 : 1), JSON.stringify(ends));
  for (const { stderr } of stopped) assert.match(stderr, /already exists/);
  assert.ok(readFileSync(school.onServer('pupil', 'film')).equals(readFileSync(school.onServer('teacher', 'film'))));
});

test('the peers stop, and find their lists again', async () => {
  for (const machine of ['pc-2', 'pc-3']) await school.run(machine, 'swarmkeeper stop');
  await school.run('pc-3', 'swarmkeeper peer --background');
  await school.run('pc-2', 'swarmkeeper peer --background');
  assert.match(await school.run('pc-2', 'swarmkeeper list'), /site/);
  const other = await school.run('pc-3', 'swarmkeeper list');
  assert.deepEqual([/exam/.test(other), /site/.test(other)], [true, false]);
});

function textOf(path: string): string | undefined {
  try {
    return readFileSync(school.onServer('pupil', path), 'utf8').trim();
  } catch {
    return undefined;
  }
}
