// A home folder on a disk that refuses locks needs no option, and must never make a command hang.

import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, rmSync } from 'node:fs';
import { hostname } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, test } from 'node:test';
import { connectPeer } from '../../src/index.ts';
import { LocalData } from '../../src/peer/control/local-data.ts';
import { preloadedLibrary } from '../harness/preloaded-library.ts';
import { missingPrograms } from '../harness/programs.ts';
import { runSwarmkeeper, SwarmkeeperProcess } from '../harness/start-swarmkeeper.ts';
import { doneOf, Stage } from './stage.ts';

async function homeOnShare(t) {
  const stage = await Stage.open(t);
  const home = stage.path('home');
  mkdirSync(home);
  const LD_PRELOAD = preloadedLibrary(join(import.meta.dirname, 'refused-locks.c'), stage.folder);
  const env = { ...process.env, HOME: home, XDG_DATA_HOME: '', REFUSED_LOCKS: home, LD_PRELOAD };
  const local = new LocalData(join(home, '.local/share/swarmkeeper-peer'), hostname());
  t.after(() => rmSync(local.path, { recursive: true, force: true }));
  await stage.write('home/notes', 1_000);
  return { stage, home, env, run: (...args) => new SwarmkeeperProcess([...args, ...stage.args], { env }) };
}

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
