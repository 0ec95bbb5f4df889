import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { appendFileSync, cpSync, globSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, test } from 'node:test';
import { formatMemberKey, generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import { entriesOf, readEntries, writeEntries } from '../../src/sharing/update/stage/testing/random-trees.ts';
import { startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { doneOf, Stage } from './stage.ts';

const MODULES = join(import.meta.dirname, '../../node_modules');

function git(folder: string, ...args: string[]): string {
  const settings = ['user.name=T', 'user.email=t@example.org', 'gc.autoDetach=false'].flatMap((each) => ['-c', each]);
  return execFileSync('git', ['-C', folder, '--no-optional-locks', ...settings, ...args], { encoding: 'utf8' });
}

describe('updates in place', { concurrency: true }, () => {
  test('leave a sound git repository and a node_modules that runs, and only the publisher can cause one by name', async (t) => {
    await using tracker = await startSwarmkeeper();
    const stage = await Stage.open(t, tracker);
    const [source, copy] = [stage.path('project'), stage.path('out/project')];
    const onlyTracker = ['--no-local-discovery'];
    const get = (...args: string[]) =>
      stage.run(
        'get',
        'project',
        '-o',
        stage.path('out'),
        '--no-seed',
        '--data',
        stage.path('pupil'),
        ...onlyTracker,
        ...args,
      );
    const publish = async (message: string) => {
      git(source, 'add', 'notes.txt');
      git(source, 'commit', '-qm', message);
      if (message === 'second') git(source, 'gc', '-q');
      return await stage.share(source, ...onlyTracker);
    };
    writeEntries(source, entriesOf({ 'notes.txt': 'one' }));
    git(source, 'init', '-q');
    cpSync(join(MODULES, 'commander'), join(source, 'node_modules/commander'), { recursive: true });
    const first = await publish('first');
    doneOf(await get('--update').ended());
    first.process.kill('SIGINT');
    await first.process.ended();

    writeFileSync(join(source, 'notes.txt'), 'two');
    cpSync(join(MODULES, 'semver'), join(source, 'node_modules/semver'), { recursive: true });
    mkdirSync(join(source, 'node_modules/.bin'));
    symlinkSync('../semver/bin/semver.js', join(source, 'node_modules/.bin/semver'));
    const second = await publish('second');
    appendFileSync(join(copy, 'notes.txt'), ' and mine');
    const update = get('--update');
    assert.partialDeepStrictEqual(doneOf(await update.ended()), { path: copy, replaced: first.shared[0].sha1 });
    assert.deepEqual(
      update.jsonLines.filter(({ event }) => event === 'kept'),
      [{ event: 'kept', path: join(copy, 'notes.txt'), keptAs: join(copy, 'notes (edited).txt'), why: 'edited' }],
    );
    git(copy, 'fsck', '--full', '--strict');
    assert.equal(git(copy, 'log', '--format=%s'), 'second\nfirst\n');
    assert.equal(git(copy, 'status', '--short'), '?? node_modules/\n?? "notes (edited).txt"\n');
    assert.equal(String(execFileSync(join(copy, 'node_modules/.bin/semver'), ['-i', '1.2.3'])), '1.2.4\n');

    second.process.kill('SIGINT');
    await second.process.ended();
    await stage.write('stranger/project/notes.txt', 10);
    const data = `--data=${stage.path('stranger/data')}`;
    const [{ sha1 }] = (await stage.share(stage.path('stranger/project'), data, ...onlyTracker)).shared;
    const refused = await get('--update').ended();
    assert.equal(refused.code, 1);
    assert.ok(refused.stderr.includes(`swarmkeeper get --update ${sha1}`), refused.stderr);
    assert.equal(readFileSync(join(copy, 'notes.txt'), 'utf8'), 'two');
  });

  test('`send` updates the folder that the same sender sent before, and not that of a namesake', async (t) => {
    const stage = await Stage.open(t);
    writeFileSync(stage.path('key'), formatMemberKey(generateMemberKey()));
    const key = ['--key-file', stage.path('key')];
    const folders = ['--data', stage.path('pupil'), '--downloads', stage.path('downloads')];
    const peer = stage.run('peer', ...folders, '--api-port', '0', ...key);
    await peer.until('it listens', () => peer.jsonLines.some(({ event }) => event === 'listening'));
    const send = async (data: string, entries: Record<string, string>) => {
      writeEntries(stage.path('lesson'), entriesOf(entries));
      const options = ['--to', 'all', '--data', stage.path(data), ...key];
      const { code, stdout, stderr } = await stage.run('send', stage.path('lesson'), ...options).ended();
      assert.equal(code, 0, stdout + stderr);
      return globSync(stage.path('downloads/*/lesson*')).sort();
    };
    const [copy] = await send('teacher', { task: 'one', gone: 'gone' });
    appendFileSync(join(copy, 'task'), ' and mine');
    const two = { task: 'two', added: 'added' };
    const [updated, replaced, ...more] = await send('teacher', two);
    assert.deepEqual([updated, readEntries(replaced), more], [copy, entriesOf({ gone: 'gone' }), []]);
    const mine = { 'task (edited)': 'one and mine' };
    assert.deepEqual(readEntries(copy), entriesOf({ ...two, ...mine }));
    await peer.until('it names the edit', () => peer.jsonLines.some(({ event }) => event === 'kept'));
    // The torrent stays the same.
    const linked = { ...two, link: '-> task' };
    await send('teacher', linked);
    assert.deepEqual(await send('namesake', { task: 'forged' }), [copy, join(dirname(copy), 'lesson (2)'), replaced]);
    assert.deepEqual(readEntries(copy), entriesOf({ ...linked, ...mine }));
  });
});
