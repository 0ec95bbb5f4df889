// What `share` and `send` say before they offer anything.

import assert from 'node:assert/strict';
import { existsSync, writeFileSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { SwarmkeeperProcess } from '../harness/start-swarmkeeper.ts';
import { Stage } from './stage.ts';

async function stageWithExam(t: TestContext) {
  const stage = await Stage.open(t);
  for (const name of ['questions.txt', 'Solutions.txt', 'src/.env']) await stage.write(`exam/${name}`, 10);
  const exam = stage.path('exam');
  const dryRun = async (command: string, ...args: string[]) => {
    const process = stage.run(command, '--dry-run', ...args);
    const { code, stderr } = await process.ended();
    const event = (name: string) => process.jsonLines.find((line) => line.event === name);
    const files = event('preview')?.files as Record<string, unknown>[];
    return { code, stderr, event, files };
  };
  return { stage, exam, dryRun };
}

test('--dry-run lists the files and their audience, and leaves no trace', async (t) => {
  const { stage, exam, dryRun } = await stageWithExam(t);
  const { code, stderr, event, files } = await dryRun('send', exam, '--to=lab', '--exclude=Sol*', '--background');
  assert.deepEqual([code, stderr], [0, '']);
  assert.deepEqual(files, [
    { path: 'src/.env', kind: 'file', size: 10, isSecret: true },
    { path: 'questions.txt', kind: 'file', size: 10 },
  ]);
  const { isPublic, to, leftOut } = event('preview')!;
  assert.deepEqual([isPublic, to, leftOut], [false, ['lab'], [{ path: 'Solutions.txt', reason: 'excluded' }]]);

  await using plain = new SwarmkeeperProcess(['share', exam, '--dry-run', '--watch', '--data', stage.path('data')]);
  const { stdout } = await plain.ended();
  assert.match(stdout, /2 files.*\nPublic: .*added later.*\nLeft out: src\/\.env; .*--include PATH\n/s);
  assert.ok(!existsSync(stage.path('data')));
  assert.equal((await dryRun('share', stage.path('missing'))).code, 1);
});

test('with a running peer, --dry-run marks the new and the removed files', async (t) => {
  const { stage, exam, dryRun } = await stageWithExam(t);
  const peer = stage.run('peer', '--api-port', '0');
  await peer.until('it listens', () => peer.jsonLines.find(({ event }) => event === 'listening'));
  assert.equal((await stage.run('share', exam, '--background').ended()).code, 0);
  await stage.write('exam/zebra', 10);
  const { files, event } = await dryRun('share', exam, '--exclude=Sol*');
  assert.deepEqual([files[0].path, files[0].isNew, event('preview')!.removed], ['zebra', true, ['Solutions.txt']]);
});

test('an --exclude that matches nothing gets a warning', { skip: process.platform !== 'linux' }, async (t) => {
  const { stage, exam, dryRun } = await stageWithExam(t);
  for (const name of ['other/notes', 'other/more', 'third/more']) await stage.write(name, 10);
  const paths = [exam, stage.path('other'), stage.path('third')];
  const patterns = ['solutions.txt', '*.tmp', 'exam/src/', '/notes', '!questions.txt', 'third'];
  const { stderr } = await dryRun('share', ...paths, ...patterns.map((each) => `--exclude=${each}`));
  const [first, second] = stderr.split('\n').filter((line) => line.includes('matches nothing'));
  assert.match(first, /--exclude solutions\.txt matches nothing; .*exam\/Solutions\.txt differs only in case/);
  assert.match(second, /\*\.tmp.* matches nothing; check its spelling/);
  assert.equal(stderr.match(/matches nothing/g)!.length, 2, stderr);
});

test('a command applies the remembered exclusions as its dry run does, and says how to lift them', async (t) => {
  const { stage, exam, dryRun } = await stageWithExam(t);
  await stage.share(exam, '--exclude', 'Sol*');
  const leftOut = [
    { path: 'Solutions.txt', reason: 'excluded-before' },
    { path: 'src/.env', reason: 'secret' },
  ];
  assert.deepEqual((await dryRun('share', exam)).event('preview')!.leftOut, leftOut);
  assert.equal((await dryRun('share', exam, '--include', exam)).event('preview')!.size, 20);
  const { process } = await stage.share(exam);
  assert.deepEqual(process.jsonLines.find(({ event }) => event === 'left-out')!.entries, leftOut);
  process.kill('SIGTERM');
  assert.match((await process.ended()).stderr, /Solutions\.txt; they were excluded earlier; --include PATH lifts/);

  const { shared } = await stage.share(exam, '--include', 'Solutions.txt', `--include=${exam}/src/.env`);
  assert.equal(shared[0].size, 30);
  assert.deepEqual((await dryRun('share', exam)).event('preview')!.leftOut, leftOut.slice(1));
  const { code, stderr } = await dryRun('share', exam, '--include', '*.txt');
  assert.equal(code, 2);
  assert.match(stderr, /give an exact path/);
});

test('--exclude adds to the patterns of a configuration file', async (t) => {
  const { stage, exam, dryRun } = await stageWithExam(t);
  writeFileSync(stage.path('config.toml'), '[send]\nexclude = ["Sol*", "*.tmp"]\n');
  const { files, stderr } = await dryRun(
    'send',
    exam,
    '--to=lab',
    '--config',
    stage.path('config.toml'),
    '--exclude',
    'src',
  );
  assert.deepEqual([files.map(({ path }) => path), stderr], [['questions.txt'], '']);
});

test('a secret that the arguments of share name gets a warning, because a pattern of the shell may have named it', async (t) => {
  const { stage, dryRun } = await stageWithExam(t);
  const { code, stderr } = await dryRun('share', stage.path('exam/src/.env'));
  assert.equal(code, 0);
  assert.match(stderr, /\.env looks like a secret/);
});
