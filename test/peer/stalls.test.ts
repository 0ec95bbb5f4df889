import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { describe, test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { runSwarmkeeper, type SwarmkeeperProcess } from '../harness/start-swarmkeeper.ts';
import { Stage } from './stage.ts';

/** Shares a file and stops. Returns the arguments that ask the former sharer for it. */
async function abandoned(stage: Stage): Promise<string[]> {
  await stage.write('nightly.tar', 50_000);
  const { process, shared } = await stage.share(stage.path('nightly.tar'));
  await process[Symbol.asyncDispose]();
  return [shared[0].torrent, '--peer', `127.0.0.1:${shared[0].port}`];
}

function eventOf(process: SwarmkeeperProcess, name: string) {
  return process.until(`it prints ${name}`, () => process.jsonLines.find(({ event }) => event === name));
}

async function assertTimesOut(process: SwarmkeeperProcess, reason: RegExp): Promise<void> {
  const { code, stderr } = await process.ended();
  assert.equal(code, 1, stderr);
  assert.equal(process.jsonLines.at(-1)?.code, 'TIMED_OUT', stderr);
  assert.match(String(process.jsonLines.at(-1)?.message), reason);
}

describe('stalls and --timeout', { concurrency: 3 }, () => {
  test('a download without progress says why: on stderr, in --json, in the log and in `list`', async (t) => {
    const stage = await Stage.open(t);
    const get = stage.run('get', ...(await abandoned(stage)), '-o', stage.path('out'), '--log-level', 'debug');
    assert.equal((await eventOf(get, 'stalled')).code, 'UNREACHABLE');
    const line = /nightly\.tar is waiting: no known peer can be reached \(127\.0\.0\.1:\d+: .+\)/;
    await get.until('it warns', () => line.test(get.stderr));
    assert.match(get.stderr, /"level":20.*is stalled/);
    await waitFor('`list` to say it', async () =>
      line.test((await runSwarmkeeper(['list', '--data', stage.path('data')])).stdout),
    );
  });

  test('--timeout ends each kind of `get` with the reason', async (t) => {
    const stage = await Stage.open(t);
    const wanted = await abandoned(stage);
    const get = (folder: string, ...args: string[]) =>
      stage.run('get', ...args, '-o', stage.path(folder), '--timeout', '1s');
    const reason = /nightly\.tar made no progress for 1 s: no known peer can be reached/;
    await assertTimesOut(get('plain', ...wanted), reason);
    await assertTimesOut(get('followed', randomBytes(8).toString('hex'), '--follow'), /nobody shares it/);
    const plainArgs = [...stage.args.filter((arg) => arg !== '--json'), '--data', stage.path('data')];
    const piped = await runSwarmkeeper(['get', ...wanted, ...plainArgs, '-o', '-', '--timeout', '1s']);
    assert.equal(piped.code, 1);
    assert.match(piped.stderr, reason);

    await eventOf(stage.run('peer', '--api-port', '0'), 'listening');
    const added = await stage
      .run('get', ...wanted, '-o', stage.path('kept'), '--background', '--log-level', 'debug')
      .ended();
    assert.equal(added.code, 0, added.stderr);
    assert.match(added.stderr, /keeps its --log-level/);
    const handedOver = get('kept', ...wanted);
    await assertTimesOut(handedOver, reason);
    assert.match(handedOver.stderr, /so it does the work/);
  });

  test('--timeout lets a slow download finish', async (t) => {
    const stage = await Stage.open(t);
    await stage.write('slow', 800_000);
    const [{ torrent, port }] = (await stage.share(stage.path('slow'))).shared;
    const { seconds } = await stage.get(
      torrent,
      'out',
      '--peer',
      `127.0.0.1:${port}`,
      '--download-rate',
      '100',
      '--timeout',
      '4s',
    );
    assert.ok(seconds > 4, `${seconds} s`);
  });

  test('--timeout ends `send` and `share --wait` if nobody accepts', async (t) => {
    const stage = await Stage.open(t);
    await stage.write('exam', 1_000);
    await eventOf(stage.run('peer', '--api-port', '0', '--data', stage.path('other')), 'listening');
    const args = [stage.path('exam'), '--to', 'all', '--timeout', '13s'];
    for (const sender of [stage.run('send', ...args), stage.run('share', ...args, '--wait')]) {
      await assertTimesOut(sender, /accepted/);
      assert.match(sender.stderr, /exam: its user has not accepted yet/);
      assert.match(sender.stdout, /"stall":\{"code":"NOT_ACCEPTED"/);
    }
  });

  test('a command that does not wait refuses --timeout', async (t) => {
    const stage = await Stage.open(t);
    for (const [command, ...args] of [['share'], ['get', '--background'], ['send', '--to', 'pc', '--background']]) {
      const { code, stderr } = await stage.run(command, 'x', ...args, '--timeout', '5m').ended();
      assert.equal(code, 2);
      assert.match(stderr, /does not wait/);
    }
  });

  test('a `get` whose --files match nothing ends, also without --no-seed', async (t) => {
    const stage = await Stage.open(t);
    await stage.write('set/train.csv', 1_000);
    const [{ sha1, port }] = (await stage.share(stage.path('set'))).shared;
    for (const more of [[], ['--follow']]) {
      const args = [sha1, '--peer', `127.0.0.1:${port}`, '-o', stage.path(`out${more}`), ...more];
      const { code, stderr } = await stage.run('get', ...args, '--files', '*.cvs').ended();
      assert.equal(code, 1);
      assert.match(stderr, /no file that matches/);
    }
  });

  test('--files that match nothing are no success in the background, and the next `get` reports its work', async (t) => {
    const stage = await Stage.open(t);
    await stage.write('set/train.csv', 1_000);
    const [{ sha1, port }] = (await stage.share(stage.path('set'))).shared;
    await eventOf(stage.run('peer', '--api-port', '0'), 'listening');
    const args = [sha1, '--peer', `127.0.0.1:${port}`, '-o', stage.path('out')];

    const { code, stderr } = await stage.run('get', ...args, '--files', '*.cvs', '--background').ended();
    assert.equal(code, 1);
    assert.match(stderr, /no file that matches/);
    const { stdout } = await runSwarmkeeper(['list', '--data', stage.path('data')]);
    assert.match(stdout, /set: none of its data is chosen/);
    assert.match(stdout, /^set +sharing +- .*background/m);
    assert.equal((await eventOf(stage.run('get', ...args), 'done')).fetched, 1_000);
  });
});
