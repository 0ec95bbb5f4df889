// Commands in several terminals, which start in any order.

import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { describe, test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { runSwarmkeeper, type SwarmkeeperProcess } from '../harness/start-swarmkeeper.ts';
import { bytesOf, doneOf, Stage } from './stage.ts';

const eventsOf = (process: SwarmkeeperProcess, name: string) => process.jsonLines.filter(({ event }) => event === name);
const said = (process: SwarmkeeperProcess, name: string) => process.until(name, () => eventsOf(process, name)[0]);

describe('Commands in several terminals', { concurrency: true }, () => {
  test('a follower waits for its publisher, `list` shows both, and the background peer takes over after a kill', async (t) => {
    const stage = await Stage.open(t);
    const control = (...args: string[]) => runSwarmkeeper([...args, '--data', stage.path('data')]);
    const follow = (...args: string[]) => stage.run('get', 'lesson', '--follow', '-o', stage.path('in'), ...args);
    const follower = follow();
    await said(follower, 'waiting');
    await stage.write('lesson/task', 1_000);
    await stage.share(stage.path('lesson'), '--watch');
    await said(follower, 'done');
    assert.equal(eventsOf(follower, 'waiting').length, 1);
    const both = /^lesson +following .* get \(process \d+\)\s+\S*in\nlesson +watching .* share \(process \d+\)\s/m;
    await waitFor('both in the list', async () => both.test((await control('list')).stdout));
    assert.match((await control('list', '--json')).stdout, /NO_PEER/);
    assert.match((await control('resume', stage.path('in/lesson'))).stderr, /`swarmkeeper get` \(process \d+\) has /);

    follower.kill('SIGKILL');
    await follower.ended();
    assert.doesNotMatch((await control('list')).stdout, /following/);
    await said(stage.run('peer', '--api-port', '0'), 'listening');
    // The first hands the folder to the background peer, and the second finds it there.
    assert.equal((await follow('--background').ended()).code, 0);
    await stage.write('lesson/task', 2_000);
    await waitFor('the next version', () => readFileSync(stage.path('in/lesson/task')).length === 2_000);
    doneOf(await stage.run('get', 'lesson', '--update', '--no-seed', '-o', stage.path('in')).ended());
    assert.deepEqual(readdirSync(stage.path('in/lesson')), ['task']);

    const awaited = await stage.run('get', 'later', '--follow', '--background', '-o', stage.path('in')).ended();
    assert.deepEqual([awaited.code, JSON.parse(awaited.stdout).event], [0, 'waiting']);
    assert.match((await control('list')).stdout, /later waits for its publisher/);
    assert.doesNotMatch((await control('list', '--json')).stdout, /"event"/);
    assert.match((await control('list', '--json', '--all')).stdout, /"event":"waiting"/);
    assert.equal((await control('remove', 'later')).code, 0);
    assert.doesNotMatch((await control('list')).stdout, /waits/);

    assert.doesNotMatch(awaited.stderr, /did you mean/);
    const mistyped = await stage.run('get', 'lessno', '--follow', '--background', '-o', stage.path('in')).ended();
    assert.match(mistyped.stderr, /did you mean "lesson"/);
  });

  for (const isSame of [true, false]) {
    test(`an incomplete download ${isSame ? 'takes the next version of its publisher' : 'ends if a stranger has taken its name'}`, async (t) => {
      const stage = await Stage.open(t);
      await stage.write('one/sheet/film', 1_000_000);
      await stage.write('one/sheet/text', 100);
      const first = await stage.share(stage.path('one/sheet'), '--upload-rate', '128');
      const get = stage.run('get', 'sheet', '--no-seed', '-o', stage.path('in'));
      await get.until('the first bytes', () => bytesOf(get) > 0);
      first.process.kill('SIGTERM');
      await first.process.ended();
      const next = isSame ? 'one/sheet' : 'two/sheet';
      await stage.write(`${next}/text`, 200);
      await stage.share(stage.path(next));
      const ended = await get.ended();
      if (!isSame) return assert.deepEqual([ended.code, get.jsonLines.at(-1)?.code], [1, 'NO_LONGER_SHARED']);
      assert.equal(doneOf(ended).path, stage.path('in/sheet'));
      await stage.assertSame(next, 'in/sheet');
    });
  }
});
