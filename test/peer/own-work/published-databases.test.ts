import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { missingPrograms } from '../../harness/programs.ts';
import { RunningProcess } from '../../harness/running-process.ts';
import { change } from './trees.ts';
import { eventsOf, printed, UserStage, userStageMissing } from './user-stage.ts';

const skip = userStageMissing || missingPrograms('sqlite3');
const sqlite = (path: string, ...statements: string[]) =>
  execFileSync('sqlite3', [path, ...statements], { encoding: 'utf8' });
const rows = (table: string, count: number) =>
  `insert into ${table} select hex(randomblob(100)) from generate_series(1, ${count});`;

test('a student writes to a published database in WAL mode all the time, and no version loses a row', {
  skip,
}, async (t) => {
  const stage = await UserStage.open(t);
  const original = join(stage.source, 'shop.db');
  await stage.publish(() => {
    change(stage.source, { task: 'one' });
    sqlite(original, 'pragma journal_mode = wal; create table tasks (x); create table answers (x);');
  });
  const follower = stage.get(['--follow']);
  await printed(follower, 'updated');
  const students: RunningProcess[] = [];
  const answer = async (student: RunningProcess) => {
    const before = student.stdout;
    student.tell(`${rows('answers', 20)} select count(*) from answers;`);
    await student.until('it has committed', () => student.stdout !== before);
  };
  for (let round = 1; round <= 3; round++) {
    students.push(stage.start(['sqlite3', '-bail', join(stage.copy, 'shop.db')]));
    for (const student of students) await answer(student);
    await printed(follower, 'updated', { version: await stage.publish(() => sqlite(original, rows('tasks', 100))) });
  }
  // The others must not delete its log when they close, although they know theirs by the same name.
  const last = stage.start(['sqlite3', '-bail', join(stage.copy, 'shop.db')]);
  await answer(last);
  for (const student of students) {
    student.tell('.quit');
    assert.equal((await student.ended()).stderr, '');
  }
  const counts = 'select (select count(*) from tasks), (select count(*) from answers)';
  const names = readdirSync(stage.copy).filter((name) => name.endsWith('.db'));
  const found = names.map((name) => [name, sqlite(join(stage.copy, name), 'pragma integrity_check', counts)]);
  assert.deepEqual(Object.fromEntries(found), {
    'shop.db': 'ok\n300|20\n',
    'shop (edited).db': 'ok\n0|60\n',
    'shop (edited 2).db': 'ok\n100|40\n',
    'shop (edited 3).db': 'ok\n200|20\n',
  });
  assert.equal(eventsOf(follower, 'kept').length, 9);
});

test('an update fails whole while a program that its user cannot see has connected', { skip }, async (t) => {
  const stage = await UserStage.open(t);
  const publish = (task: string, statements: string): Promise<number> =>
    stage.publish(() => {
      change(stage.source, { assignment: task });
      sqlite(join(stage.source, 'shop.db'), statements);
    });
  const update = () => stage.get(['--update', '--no-seed']).ended();
  await publish('one', 'pragma journal_mode = wal; create table tasks (x); create table answers (x);');
  assert.equal((await update()).code, 0);
  await using ofRoot = new RunningProcess('sqlite3', ['-bail', join(stage.copy, 'shop.db')], { stdin: 'pipe' });
  ofRoot.tell('.print connected');
  await ofRoot.until('it has connected', () => ofRoot.stdout !== '');
  await publish('two', rows('tasks', 100));
  const refused = await update();
  assert.match(refused.stdout + refused.stderr, /another program has the database \S+shop.db open/);
  assert.deepEqual([refused.code, readFileSync(join(stage.copy, 'assignment'), 'utf8')], [1, 'one']);
  ofRoot.tell(`${rows('answers', 20)}\n.quit`);
  await ofRoot.ended();
  assert.equal((await update()).code, 0);
  assert.equal(sqlite(join(stage.copy, 'shop.db'), 'select count(*) from tasks'), '100\n');
  assert.equal(sqlite(join(stage.copy, 'shop (edited).db'), 'select count(*) from answers'), '20\n');
});

test('a follower that starts while an open database holds up an interrupted switch waits for it', {
  skip: skip || missingPrograms('strace'),
}, async (t) => {
  const stage = await UserStage.open(t);
  const publish = (task: string, statements: string): Promise<number> =>
    stage.publish(() => {
      change(stage.source, { assignment: task });
      sqlite(join(stage.source, 'shop.db'), statements);
    });
  await publish('one', 'pragma journal_mode = wal; create table tasks (x); create table answers (x);');
  assert.equal((await stage.get(['--no-seed']).ended()).code, 0);
  const version = await publish('two', rows('tasks', 100));
  const calls = '/^(rename|link)';
  const killer = `strace -D -f -o /dev/null -e trace=${calls} -e inject=${calls}:signal=KILL -P`.split(' ');
  const killed = await stage.get(['--follow'], [...killer, join(stage.copy, 'assignment')]).ended();
  assert.equal(killed.signal, 'SIGKILL');

  const notebook = stage.start(['sqlite3', '-bail', join(stage.copy, 'shop.db')]);
  notebook.tell('.print connected');
  await notebook.until('it has connected', () => notebook.stdout !== '');
  const follower = stage.get(['--follow']);
  await printed(follower, 'problem', { code: 'DATABASE_OPEN', path: stage.copy });
  notebook.tell(`${rows('answers', 20)}\n.quit`);
  await follower.until('it has the version', () => eventsOf(follower, 'updated').at(-1)?.version === version);
  assert.equal(readFileSync(join(stage.copy, 'assignment'), 'utf8'), 'two');
  assert.equal(sqlite(join(stage.copy, 'shop.db'), 'select count(*) from tasks'), '100\n');
  assert.equal(sqlite(join(stage.copy, 'shop (edited).db'), 'select count(*) from answers'), '20\n');
  assert.deepEqual(
    eventsOf(follower, 'problem', 'recovered').map(({ event }) => event),
    ['problem', 'recovered'],
  );
  assert.ok(eventsOf(follower, 'kept').length > 0, 'it has not said where the answers are');
});
