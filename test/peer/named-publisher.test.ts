import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { PeerDaemon } from '../browser/peer-daemon.ts';
import { runSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { Stage } from './stage.ts';

test('get with a wrong --publisher writes nothing and says why, also in the background', async (t) => {
  const stage = await Stage.open(t);
  await stage.write('lesson/task', 5_000);
  const [{ process: teacher }, peer] = await Promise.all([
    stage.share(stage.path('lesson'), '--watch'),
    PeerDaemon.start(stage, 'peer'),
  ]);
  const { key } = await teacher.until('it publishes', () =>
    teacher.jsonLines.find(({ event }) => event === 'published'),
  );
  const data = ['--data', stage.path('peer')];
  const handOver = (publisher: string) =>
    runSwarmkeeper([
      'get',
      'lesson',
      '--background',
      '--publisher',
      publisher,
      '-o',
      stage.path('peer-downloads'),
      ...data,
    ]);
  const wrong = 'a'.repeat(64);
  const why = /no peer shows that lesson is from the publisher a{64}/;

  const command = stage.run('get', 'lesson', '--publisher', wrong, '-o', stage.path('pupil'));
  const [background, foreground] = await Promise.all([handOver(wrong), command.ended()]);
  assert.deepEqual([background.code, foreground.code], [1, 1]);
  assert.match(background.stderr, why);
  assert.equal(command.jsonLines.find(({ event }) => event === 'error')?.code, 'OTHER_PUBLISHER');
  assert.match((await runSwarmkeeper(['list', ...data])).stdout, why);
  assert.ok(!existsSync(stage.path('pupil/lesson')) && !existsSync(stage.path('peer-downloads/lesson')));

  const { code, stderr } = await handOver(String(key));
  assert.deepEqual([code, stderr], [0, '']);
  await waitFor('the download', async () => (await peer.contents())[0].state === 'seeding');
  await stage.assertSame('lesson', 'peer-downloads/lesson');
});
