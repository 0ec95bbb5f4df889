// A home folder on a disk that refuses locks needs no option, and must never make a command hang.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, test } from 'node:test';
import { connectPeer } from '../../src/index.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { missingPrograms } from '../harness/programs.ts';
import { runSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { homeOnShare } from './home-on-share.ts';
import { doneOf } from './stage.ts';

describe('If the home folder refuses locks', { skip: missingPrograms('cc') }, () => {
  test('`share` works, and ends at SIGTERM', async (t) => {
    const { stage, home, run } = await homeOnShare(t);
    await using sharing = run('share', stage.path('home/notes'));
    const { sha1 } = await sharing.until('it seeds', () => sharing.jsonLines.find(({ event }) => event === 'seeding'));
    await using getting = run('get', sha1, '--no-seed', '-o', join(home, 'out'), '--data', stage.path('local'));
    doneOf(await getting.ended());
    await stage.assertSame('home/notes', 'home/out/notes');
    sharing.kill('SIGTERM');
    assert.equal((await sharing.ended()).code, 0);
    const probes = readdirSync(home, { recursive: true }).filter((name) => name.includes('.swarmkeeper-lock'));
    assert.deepEqual(probes, []);
  });

  test('the databases move to a local disk, where plain commands find them', async (t) => {
    const { stage, run, env } = await homeOnShare(t);
    await using peer = run('peer', '--api-port', '0');
    const { data } = await peer.until('it listens', () => peer.jsonLines.find(({ event }) => event === 'listening'));
    assert.match(data, /^\/var\/tmp\//);
    await stage.write('film', 1_000);
    const [{ sha1 }] = (await stage.share(stage.path('film'))).shared;
    await using connected = await connectPeer({ data: dirname(data) });
    await (await connected.get(sha1)).completed();
    await stage.assertSame('film', 'home/Downloads/film');
    assert.match((await runSwarmkeeper(['list'], { env })).stdout, /film/);
    assert.equal((await runSwarmkeeper(['stop'], { env })).code, 0);
  });

  test('commands name the cause during an outage, and find their list afterwards', async (t) => {
    const { stage, env, local, succeed } = await homeOnShare(t);
    const start = ['peer', '--background', '--api-port', '0', ...stage.args];
    env.REFUSED_LOCKS = stage.path('elsewhere');
    await succeed(...start);
    await succeed('share', stage.path('home/notes'), '--background');
    await succeed('stop');
    const outage = { ...env, REFUSED_LOCKS: env.HOME, LOCK_OUTAGE: '1' };
    for (const args of [start, ['stop']]) {
      const { code, stdout, stderr } = await runSwarmkeeper(args, { env: outage });
      assert.equal(code, 1);
      assert.match(stdout + stderr, /its disk refuses file locks/);
    }
    assert.equal(local.exists, false);
    await succeed(...start);
    assert.match(await succeed('list'), /notes/);
  });

  for (const [what, folder, bytes, isKept] of [
    ['the database of `get`', 'get/1', 1, true],
    ["this machine's database in a split folder", `by-machine/${hostname()}/peer`, 1, true],
    ["another machine's database", 'by-machine/another/peer', 1, false],
    ['an empty peer.db', 'peer', 0, false],
  ]) {
    test(`${what} ${isKept ? 'prevents' : 'allows'} a new list`, async (t) => {
      const { stage, data, local, run } = await homeOnShare(t);
      mkdirSync(join(data, folder), { recursive: true });
      writeFileSync(join(data, folder, 'peer.db'), Buffer.alloc(bytes));
      await using sharing = run('share', stage.path('home/notes'));
      const [result] = await waitFor('a result', () => /seeding|UNWRITABLE/.exec(sharing.stdout));
      assert.equal(result, isKept ? 'UNWRITABLE' : 'seeding');
      assert.equal(local.exists, !isKept);
    });
  }

  test("a peer survives systemd's cleaning", { skip: missingPrograms('systemd-tmpfiles') }, async (t) => {
    const { stage, local, succeed, ask } = await homeOnShare(t);
    const start = ['peer', '--background', '--api-port', '0', ...stage.args];
    // With the age 0, every file counts as old.
    writeFileSync(stage.path('clean.conf'), `e ${local.path} - - - 0\n`);
    const clean = () => execFileSync('systemd-tmpfiles', ['--clean', stage.path('clean.conf')]);
    const sharesUpload = async () => /"seeding"/.test(await succeed('list', '--json'));
    await succeed(...start);
    clean();
    await ask('POST', '/uploads?name=dropped', new Uint8Array(100));
    clean();
    await waitFor('the upload', sharesUpload);
    await succeed('stop');
    clean();
    await succeed(...start);
    await waitFor('the upload after a restart', sharesUpload);
  });

  test('the options and the name survive the loss of the local folder', async (t) => {
    const { stage, local, succeed, ask } = await homeOnShare(t);
    const start = ['peer', '--background', '--api-port', '0', ...stage.args];
    await succeed(...start, '--label', 'room');
    await ask('PATCH', '/peer/machine', { name: 'anna' });
    await succeed('stop');
    rmSync(local.path, { recursive: true });
    await succeed(...start);
    assert.partialDeepStrictEqual((await ask('GET', '/peer')).machine, { name: 'anna', labels: ['room'] });
  });

  test('with --data there, a command that needs a database names the cause and the remedy', async (t) => {
    const { home, run } = await homeOnShare(t);
    for (const args of [
      ['get', '7'.repeat(40), '-o', home],
      ['peer', '--api-port', '0'],
      ['share', join(home, 'notes'), '--background'],
    ]) {
      await using command = run(...args, '--data', join(home, 'data'));
      const { code, stdout } = await command.ended();
      assert.equal(code, 1, stdout);
      assert.match(stdout, /its disk refuses file locks.* --data/);
    }
  });
});
