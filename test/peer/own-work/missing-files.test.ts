// An ordinary user delivers a folder, and cannot include all of it.

import assert from 'node:assert/strict';
import { chmodSync, existsSync, globSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import { formatMemberKey, generateMemberKey } from '../../../src/cluster/transport/member-key.ts';
import { waitFor } from '../../../src/runtime/testing/wait-for.ts';
import type { Ended } from '../../harness/start-swarmkeeper.ts';
import { doneOf, incompleteOf } from '../stage.ts';
import { interrupt, printed, run, UserStage, userStageMissing } from './user-stage.ts';

const MISSING = ['orders.csv', 'closed', 'ller.txt', 'pipe'];

/** The folder belongs to root, so its modes decide what the user can read. */
async function openSite(t: TestContext) {
  const stage = await UserStage.open(t);
  const at = (path: string) => join(stage.source, path);
  mkdirSync(at('closed/deep'), { recursive: true });
  for (const name of ['day', 'orders.csv', 'closed/deep/plan']) writeFileSync(at(name), name);
  symlinkSync('..', at('outside'));
  writeFileSync(stage.path('key'), formatMemberKey(generateMemberKey()));
  const key = ['--key-file', stage.path('key')];
  const latin1 = Buffer.from(at('M\xfcller.txt'), 'latin1');
  const sender = ['--data', stage.path('home/sender'), ...stage.args];
  return {
    stage,
    at,
    sender: [...sender, ...key],
    source: (verb: string, ...args: string[]) => stage.command([verb, stage.source, ...sender, ...key, ...args]),
    receiver: () => stage.peer('--label', 'pupil', '--downloads', stage.path('out'), ...key),
    spoil() {
      chmodSync(at('orders.csv'), 0o600);
      chmodSync(at('closed'), 0o700);
      writeFileSync(latin1, 'a letter');
      run('mkfifo', at('pipe'));
    },
    mend() {
      chmodSync(at('orders.csv'), 0o644);
      chmodSync(at('closed'), 0o755);
      for (const path of [latin1, at('pipe')]) rmSync(path);
    },
  };
}

function assertIncomplete({ code, stdout, stderr }: Ended, advice = /add --exclude .*\/closed/): void {
  assert.equal(code, 1, stdout + stderr);
  const error = JSON.parse(stdout.trim().split('\n').at(-1)!);
  assert.equal(error.code, 'INCOMPLETE', stdout + stderr);
  for (const name of MISSING) assert.ok(error.message.includes(name), error.message);
  assert.doesNotMatch(error.message, /outside/);
  assert.match(stderr, advice);
}

describe('what cannot be sent', { skip: userStageMissing, concurrency: 2 }, () => {
  for (const [verb, option] of [
    ['send', '--update'],
    ['share', '--keep-edits'],
  ]) {
    test(`fails ${verb} ${option}, and the receiver keeps its copies`, async (t) => {
      const { stage, at, source, receiver, spoil, mend } = await openSite(t);
      await receiver();
      const deliver = (day: string) => {
        writeFileSync(at('day'), day);
        return source(verb, '--to', 'pupil', '--wait', option).ended();
      };
      assert.equal((await deliver('1')).code, 0);
      const [copy] = globSync(stage.path('out/**/site'));
      const read = () =>
        ['day', 'orders.csv', 'closed/deep/plan'].map((name) => readFileSync(join(copy, name), 'utf8'));
      spoil();
      for (const day of ['2', '3']) {
        assertIncomplete(await deliver(day));
        assert.deepEqual(read(), [day, 'orders.csv', 'closed/deep/plan']);
      }
      assert.match((await stage.command(['list']).ended()).stdout, /incomplete[\s\S]*lacks the files .*orders\.csv/);
      mend();
      writeFileSync(at('orders.csv'), 'new');
      assert.equal((await deliver('4')).code, 0);
      assert.deepEqual(read(), ['4', 'new', 'closed/deep/plan']);
    });
  }

  test('fails a dry run and a background delivery, until it is excluded as advised', async (t) => {
    const { stage, sender, source, receiver, spoil } = await openSite(t);
    spoil();
    const peer = stage.command(['peer', ...sender, '--api-port', '0']);
    await Promise.all([printed(peer, 'listening'), receiver()]);
    const dry = await source('share', '--dry-run').ended();
    assertIncomplete(dry);
    assertIncomplete(await source('send', '--to', 'pupil', '--background').ended());
    await waitFor('the other files', () => globSync(stage.path('out/**/site/day')).length === 1);
    await waitFor('the sender to know', async () => {
      const { stdout } = await stage.command(['list', '--data', stage.path('home/sender'), '--json']).ended();
      return JSON.parse(stdout).delivery.state === 'incomplete';
    });
    const advised = /add (--exclude .*) \(a leading/.exec(dry.stderr)![1].replaceAll("'", '').split(' ');
    const excluded = await source('send', '--to', 'pupil', '--update', ...advised).ended();
    assert.equal(excluded.code, 0, excluded.stderr);
  });

  test('fails a share at its end, and each get that asks for it', async (t) => {
    const { stage, source, spoil } = await openSite(t);
    spoil();
    const share = source('share');
    await printed(share, 'seeding');
    const get = (...args: string[]) => stage.get(args).ended();
    doneOf(await get('--no-seed', '--files', 'day'));
    incompleteOf(await get('--no-seed', '--files', 'day', '*.csv'));
    for (const options of [[], ['--update']]) assertIncomplete(await get('--no-seed', ...options), /Ask its publisher/);
    assert.ok(existsSync(join(stage.copy, 'day')));
    await stage.peer();
    assertIncomplete(await get('--background'), /Ask its publisher/);
    incompleteOf(await get('--no-seed'));
    share.kill('SIGINT');
    assertIncomplete(await share.ended());
  });

  test('stays at a follower, and fails neither side once it is back', async (t) => {
    const { stage, at, source, spoil, mend } = await openSite(t);
    const share = source('share', '--watch');
    await printed(share, 'published');
    const follower = stage.get(['--follow']);
    await printed(follower, 'done');
    const publish = async (day: string) => {
      writeFileSync(at('day'), day);
      await waitFor('the version', () => readFileSync(join(stage.copy, 'day'), 'utf8') === day);
    };
    spoil();
    await publish('2');
    for (const name of ['orders.csv', 'closed/deep/plan']) assert.ok(existsSync(join(stage.copy, name)));
    follower.kill('SIGINT');
    assertIncomplete(await follower.ended(), /Ask its publisher/);
    const next = stage.get(['--follow']);
    await printed(next, 'incomplete');
    mend();
    await publish('3');
    await printed(next, 'updated');
    await interrupt(next);
    await interrupt(share);
  });
});
