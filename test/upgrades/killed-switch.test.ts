import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { entriesOf, readEntries, writeEntries } from '../../src/sharing/update/stage/testing/random-trees.ts';
import { missingPrograms } from '../harness/programs.ts';
import { oldPeers } from './mixed-peers.ts';
import { releasesFrom } from './releases.ts';

const skip = missingPrograms('strace');
/** Enough for several rows of FILE, and for a torrent that is stored as a patch. */
const FILES = Object.fromEntries(Array.from({ length: 500 }, (_, at) => [`pages/${at}.txt`, `page ${at}`]));

for (const release of releasesFrom('0.4.0')) {
  test(`a follower of ${release.version} that was killed during a switch opens whole, with its previous version`, {
    skip,
  }, async (t) => {
    await using peers = await oldPeers(t, release);
    const { stage } = peers;
    const work = stage.path('in/.swarmkeeper-update-lesson');
    const change = (task: string) => writeFileSync(stage.path('lesson/task'), task);
    const follow = () => peers.run('follower', 'get', 'lesson', '--follow', '-o', stage.path('in'));
    const watch = () => peers.run('publisher', 'share', stage.path('lesson'), '--watch');
    const said = (command, event: string, version: number) =>
      command.until(event, () => command.jsonLines.find((line) => line.event === event && line.version === version));

    writeEntries(stage.path('lesson'), entriesOf({ ...FILES, task: 'one' }));
    const publisher = watch();
    await said(publisher, 'published', 1);
    const old = follow();
    await said(old, 'updated', 1);
    writeFileSync(stage.path('in/lesson/task'), 'my answer');
    // The journal is renamed when the files are in place, before the database hears of them.
    const kill = ['-P', `${work}/journal-begun.json`, '-e', 'trace=/^rename', '-e', 'inject=/^rename:signal=KILL'];
    const strace = spawn('strace', ['-f', '-o', '/dev/null', '-p', String(old.pid), ...kill]);
    await once(strace.stderr, 'data');
    change('two');
    await old.ended();
    assert.ok(readdirSync(work).includes('journal-begun.json'));
    publisher.kill('SIGINT');
    await publisher.ended();

    peers.upgrade();
    const upgraded = watch();
    await upgraded.printed('it seeds', ({ event }) => event === 'seeding');
    const follower = follow();
    await said(follower, 'updated', 2);
    change('three');
    await said(follower, 'updated', 3);
    const kept = { 'task (edited)': 'my answer' };
    assert.deepEqual(readEntries(stage.path('in/lesson')), entriesOf({ ...FILES, task: 'three', ...kept }));
    follower.kill('SIGINT');
    await follower.ended();

    const reverted = await peers
      .run('follower', 'get', 'lesson', '--previous', '--no-seed', '-o', stage.path('in'))
      .ended();
    assert.equal(reverted.code, 0, reverted.stdout);
    assert.deepEqual(readEntries(stage.path('in/lesson')), entriesOf({ ...FILES, task: 'two', ...kept }));
  });
}
