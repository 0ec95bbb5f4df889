import assert from 'node:assert/strict';
import { readFile, rename } from 'node:fs/promises';
import { test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { PeerDaemon } from '../browser/peer-daemon.ts';
import { runSwarmkeeper, type SwarmkeeperProcess } from '../harness/start-swarmkeeper.ts';
import { Stage } from './stage.ts';

const printed = (process: SwarmkeeperProcess, event: string, fields: Record<string, unknown> = {}) =>
  process.until(`it prints ${event} ${JSON.stringify(fields)}`, () =>
    process.jsonLines.find((line) =>
      Object.entries({ event, ...fields }).every(([name, value]) => line[name] === value),
    ),
  );

test('share --watch keeps a command and a peer in the background at the newest version', async (t) => {
  const stage = await Stage.open(t);
  const [lesson, data] = [stage.path('lesson'), ['--data', stage.path('peer')]];
  const save = async () => {
    await stage.write('saved', 5_000);
    await rename(stage.path('saved'), stage.path('lesson/task.txt'));
  };
  const run = async (...args: string[]) => {
    const { code, stdout, stderr } = await runSwarmkeeper([...args, ...data]);
    assert.equal(code, 0, stderr);
    return stdout;
  };
  await stage.write('lesson/film', 300_000);
  await save();
  const [{ process: teacher }, peer] = await Promise.all([
    stage.share(lesson, '--watch'),
    PeerDaemon.start(stage, 'peer'),
  ]);
  const pupil = stage.run('get', 'lesson', '--follow', '-o', stage.path('pupil'));
  await run('get', 'lesson', '--follow', '--background', '--json', '-o', stage.path('peer-downloads'));
  await Promise.all([printed(pupil, 'done'), printed(peer.process, 'updated', { version: 1 })]);

  await stage.write('pupil/lesson/task.txt', 100);
  const mine = await readFile(stage.path('pupil/lesson/task.txt'));
  await save();
  const { sha1, torrent } = await printed(teacher, 'published', { version: 2 });
  assert.ok((await readFile(torrent as string)).includes('task.txt'));
  for (const each of [pupil, peer.process]) await printed(each, 'updated', { version: 2, sha1 });
  await stage.assertSame('lesson', 'peer-downloads/lesson');
  await stage.assertSame('lesson/task.txt', 'pupil/lesson/task.txt');
  assert.deepEqual(await readFile((await printed(pupil, 'kept')).keptAs as string), mine);
  await waitFor(
    'both followers',
    () => teacher.jsonLines.filter(({ event, version }) => event === 'follower' && version === 2).length === 2,
  );
  assert.match(await run('list'), /following +2 +100 %/);

  await rename(lesson, stage.path('away'));
  await printed(teacher, 'problem', { code: 'SOURCE_GONE' });
  await rename(stage.path('away'), lesson);
  await printed(teacher, 'recovered');
  await save();
  const last = await printed(teacher, 'published', { version: 3 });
  await printed(pupil, 'updated', { sha1: last.sha1 });
  await run('remove', 'lesson');
  assert.deepEqual(await peer.contents(), []);
  for (const each of [teacher, pupil]) {
    each.kill('SIGINT');
    assert.equal((await each.ended()).code, 0);
  }
});
