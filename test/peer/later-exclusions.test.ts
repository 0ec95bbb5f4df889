import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { globSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { basename } from 'node:path';
import { test } from 'node:test';
import { connectPeer } from '../../src/index.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { PeerDaemon } from '../browser/peer-daemon.ts';
import { runSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { Stage } from './stage.ts';

async function openSchool(t) {
  const stage = await Stage.open(t);
  for (const name of ['exam/task', 'exam/solutions/one']) await stage.write(name, 100);
  await writeFile(stage.path('room.key'), randomBytes(32).toString('hex'));
  const key = ['--key-file', stage.path('room.key')];
  const data = stage.path('teacher');
  const start = async () => {
    const daemon = await PeerDaemon.start(stage, 'teacher', ...key);
    const peer = await connectPeer({ data });
    t.after(() => peer.close());
    const stop = async () => {
      daemon.process.kill('SIGTERM');
      await daemon.process.ended();
    };
    return { peer, stop };
  };
  /** Runs a command with a peer of its own, until it has hashed the folder. */
  const run = async (verb: string, ...args: string[]) => {
    const to = verb === 'send' ? ['--to', '127.0.0.7'] : [];
    const command = stage.run(verb, stage.path('exam'), '--data', data, ...key, ...to, ...args);
    await command.printed('its version', ({ event }) => event === 'sending' || event === 'seeding');
    command.kill('SIGINT');
    return (await command.ended()).stderr;
  };
  return { stage, key, data, start, run };
}

test('an exclusion in a terminal pauses the earlier offers of that file, and no others', async (t) => {
  const { stage, data, start, run } = await openSchool(t);
  const { peer } = await start();
  const shared = await peer.share(stage.path('exam'));
  const sent = await peer.send(stage.path('exam'), ['127.0.0.7']);
  const states = () => Promise.all([shared, sent].map(async ({ sha1 }) => (await peer.status(sha1)).state));

  await stage.write('exam/draft', 100);
  await run('send', '--exclude', 'draft');
  assert.deepEqual(await states(), ['seeding', 'seeding']);
  assert.match(await run('send', '--exclude', 'solutions'), /still offered solutions/);
  assert.deepEqual(await states(), ['seeding', 'paused']);
  await run('share');
  assert.deepEqual(await states(), ['paused', 'paused']);

  const resumed = await runSwarmkeeper(['resume', '--all', '--data', data]);
  assert.equal(resumed.code, 1);
  assert.match(resumed.stderr, /excluded since: solutions; run `swarmkeeper share /);
  assert.deepEqual(await states(), ['paused', 'paused']);
  await run('share', '--include', 'solutions');
  assert.equal((await runSwarmkeeper(['resume', '--all', '--data', data])).code, 0);
  assert.deepEqual(await states(), ['seeding', 'seeding']);
});

test('a peer that was stopped does not deliver a file that was excluded meanwhile', async (t) => {
  const { stage, key, start, run } = await openSchool(t);
  const before = await start();
  const { sha1 } = await before.peer.send(stage.path('exam'), ['room']);
  await before.stop();
  await run('send', '--exclude', 'solutions');

  await PeerDaemon.start(stage, 'pupil', '--label', 'room', ...key);
  const { peer } = await start();
  const { state, reason, delivery } = await peer.status(sha1);
  assert.deepEqual([state, delivery?.done], ['paused', 0]);
  assert.match(reason!, /excluded since: solutions; run `swarmkeeper send /);
  await (await peer.send(stage.path('exam'), ['room'])).completed();
  assert.deepEqual(
    globSync('pupil-downloads/*/*/**', { cwd: stage.folder }).map((path) => basename(path)),
    ['exam', 'task'],
  );
});

test('a watched folder publishes nothing with a file that was excluded while its peer was stopped', async (t) => {
  const { stage, start, run } = await openSchool(t);
  const before = await start();
  const { id, sha1 } = await before.peer.share(stage.path('exam'), { watch: true });
  await before.stop();
  await run('share', '--exclude', 'solutions');
  await stage.write('exam/hints', 100);

  const { peer } = await start();
  const { message } = await waitFor('the problem', async () => (await peer.status(id)).following?.problem);
  assert.match(message, /excluded since: solutions/);
  assert.partialDeepStrictEqual(await peer.status(id), { sha1, state: 'paused' });
  const next = await peer.share(stage.path('exam'));
  assert.deepEqual(
    (await peer.files(next.sha1)).map(({ path }) => path),
    ['exam/hints', 'exam/task'],
  );
  assert.partialDeepStrictEqual(await peer.status(id), { state: 'seeding', following: { problem: null } });
});

test('`send *` refuses a key among the files, unless it is included', async (t) => {
  const { stage } = await openSchool(t);
  const paths = ['exam', 'room.key'].map((name) => stage.path(name));
  const dryRun = (...args: string[]) => stage.run('send', ...paths, '--to', 'room', '--dry-run', ...args).ended();
  const refused = await dryRun();
  assert.equal(refused.code, 1);
  assert.match(refused.stdout, /"OWN_DATA".*--include/);
  assert.equal((await dryRun('--include', stage.path('room.key'))).code, 0);
});
