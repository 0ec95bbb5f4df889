// The last release speaks another protocol. Neither side takes anything from the other, both users learn what to do, and
// what waits in the background continues after the upgrade.

import assert from 'node:assert/strict';
import { existsSync, globSync, writeFileSync } from 'node:fs';
import { describe, type TestContext, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { formatMemberKey, generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { entriesOf, readEntries, writeEntries } from '../../src/sharing/update/stage/testing/random-trees.ts';
import { tileLook } from '../../web/src/peer/classroom/room/tile-words.ts';
import type { SwarmkeeperProcess } from '../harness/start-swarmkeeper.ts';
import { DIRECTIONS, mixedPeers } from './mixed-peers.ts';
import { releaseOf } from './releases.ts';

const RELEASE = releaseOf('0.8.0');
const TOO_OLD = /its release (0\.8\.0 )?is too old to work with this machine; upgrade it/;
const REFUSED = /takes no offers from yours; upgrade Swarmkeeper on your machine/;

async function pair(t: TestContext) {
  const peers = await mixedPeers(t, RELEASE);
  t.after(() => peers[Symbol.asyncDispose]());
  writeFileSync(peers.stage.path('key'), formatMemberKey(generateMemberKey()));
  await peers.stage.write('exam', 1_000);
  return { peers, stage: peers.stage, key: ['--key-file', peers.stage.path('key')] };
}

async function stop(process: SwarmkeeperProcess): Promise<void> {
  process.kill('SIGINT');
  await process.ended();
}

function says(process: SwarmkeeperProcess, text: RegExp): Promise<unknown> {
  return process.until(`it says ${text}`, () => text.test(process.stdout + process.stderr));
}

describe('offers', { concurrency: true }, () => {
  test('a machine of 0.8.0 is named, and gets no offer', async (t) => {
    const { peers, stage, key } = await pair(t);
    await peers.peer('old', '--label', 'lab', ...key);
    for (const [verb, ...options] of [['send'], ['share', '--wait']]) {
      const command = peers.run('new', verb, stage.path('exam'), '--to', 'lab', ...key, ...options);
      const { code, stderr } = await command.ended();
      assert.equal(code, 1);
      assert.match(stderr, TOO_OLD);
      assert.ok(command.jsonLines.some(({ state, needsUpgrade }) => state === 'paused' && needsUpgrade));
    }
    const listing = peers.run('new', 'machines', ...key);
    await listing.ended();
    assert.partialDeepStrictEqual(listing.jsonLines, [{ version: '0.8.0', accepts: false, needsUpgrade: true }]);
    assert.deepEqual(await peers.list('old'), []);
  });

  for (const hasKey of [true, false]) {
    test(`a sender of 0.8.0 is refused ${hasKey ? 'with' : 'without'} a key, and both users are told`, async (t) => {
      const { peers, stage, key } = await pair(t);
      const keyArgs = hasKey ? key : [];
      const receiver = await peers.peer('new', '--label', 'lab', ...keyArgs);
      for (const [verb, ...options] of [['send'], ['share', '--wait']]) {
        const command = peers.run('old', verb, stage.path('exam'), '--to', 'lab', ...keyArgs, ...options);
        const { code, stderr } = await command.ended();
        assert.equal(code, 1);
        assert.match(stderr, REFUSED);
      }
      await says(receiver, /wants to send files, but its release is too old/);
      assert.ok(!receiver.jsonLines.some(({ event }) => event === 'offer'));
      assert.deepEqual(await peers.list('new'), []);
    });
  }

  for (const [from, to] of DIRECTIONS) {
    test(`a background delivery waits until the ${from === 'old' ? 'sender' : 'receiver'} is upgraded`, async (t) => {
      const { peers, stage, key } = await pair(t);
      const start = (age: 'old' | 'new') => peers.peer(age, '--label', age, ...key);
      const running = { old: await start('old'), new: await start('new') };
      const { code } = await peers.run(from, 'send', stage.path('exam'), '--to', to, '--background', ...key).ended();
      if (from === 'new') assert.equal(code, 1);
      const reason = from === 'old' ? REFUSED : TOO_OLD;
      await waitFor('the reason', async () => reason.test(JSON.stringify(await peers.list(from))));
      const { url } = await running.new.printed('it listens', ({ event }) => event === 'listening');
      const { machines } = await (await fetch(`${url}api/v1/room`)).json();
      assert.match(tileLook(machines[0], undefined).label, /Needs an upgrade/);
      await stop(running.old);
      peers.upgrade();
      await start('old');
      const copy = await waitFor('the copy', () => globSync(`${to}-in/from-*/exam`, { cwd: stage.folder })[0]);
      await waitFor('the end', async () => (await peers.list(from))[0].delivery.done === 1);
      await stage.assertSame('exam', copy);
    });
  }
});

describe('following', { concurrency: true }, () => {
  for (const [from, to] of DIRECTIONS) {
    test(`a ${from === 'old' ? 'publisher' : 'follower'} of 0.8.0 is named, and the copy stays until its upgrade`, async (t) => {
      const { peers, stage } = await pair(t);
      const publish = (entries: Record<string, string>) => writeEntries(stage.path('lesson'), entriesOf(entries));
      const has = (entries: Record<string, string>) =>
        existsSync(stage.path('out/lesson')) &&
        isDeepStrictEqual(readEntries(stage.path('out/lesson')), entriesOf(entries));
      const start = {
        [from]: () => peers.run(from, 'share', stage.path('lesson'), '--watch'),
        [to]: () => peers.run(to, 'get', 'lesson', '--follow', '-o', stage.path('out')),
      };
      // Peers of other tests would find equal contents.
      const first = { task: stage.folder, gone: 'soon' };
      const second = { task: `later ${stage.folder}` };
      publish(first);
      const publisher = start[from]();
      await publisher.printed('it seeds', ({ event }) => event === 'seeding');
      const running = { [from]: publisher, [to]: start[to]() };
      // The first download is plain BitTorrent.
      await running[to].until('it has the first version', () => has(first));
      await says(running.new, TOO_OLD);

      publish(second);
      await publisher.printed('it publishes', ({ version }) => version === 2);
      await stop(running.old);
      assert.ok(has(first));
      peers.upgrade();
      start.old();
      await waitFor('the second version', () => has(second));
    });
  }
});
