import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { SWARMKEEPER, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { Lan, missingForLan } from './lan.ts';
import { said } from './two-machines.ts';

const skip = missingForLan();
const RECEIVERS = ['b', 'c', 'd'];
/** Gives a process its machine's name, and its machine's own disk at `scratch`. */
const ENTER = 'hostname "$0" && cd "$HOME/.." && mount --bind "$0" scratch && exec "$@"';

async function openLab(t) {
  const lan = await Lan.open(['a', ...RECEIVERS]);
  const folder = await temporaryFolder();
  const started = [];
  t.after(async () => {
    for (const each of [...started, lan, folder]) await each[Symbol.asyncDispose]();
  });
  const path = (...names) => join(folder.path, ...names);
  for (const name of ['home', 'scratch', ...lan.names]) mkdirSync(path(name));
  const bytes = randomBytes(300_000);
  writeFileSync(path('a/film'), bytes);
  const start = (name, ...args) => {
    const environment = ['env', '-u', 'XDG_DATA_HOME', '-u', 'XDG_CONFIG_HOME', `HOME=${path('home')}`];
    const command = ['sh', '-c', ENTER, name, SWARMKEEPER, ...args];
    started.push(lan.run(name, 'unshare', ['--uts', '--mount', ...environment, ...command]));
    return started.at(-1);
  };
  const run = async (name, ...args) => {
    const process = start(name, ...args);
    const { code, stderr } = await process.ended();
    assert.equal(code, 0, stderr);
    return process;
  };
  return { path, bytes, start, run };
}

test('machines with one home folder get a file together, to their own disks and to that folder', {
  skip,
}, async (t) => {
  const { path, bytes, start, run } = await openLab(t);
  await said(start('a', 'share', 'scratch/film', '--upload-rate', '200', '--json'), 'seeding');
  const get = (folder) =>
    Promise.all(RECEIVERS.map((name) => run(name, 'get', 'film', '-o', folder, '--no-seed', '--json')));
  await get('scratch');
  for (const name of RECEIVERS) assert.deepEqual(readFileSync(path(name, 'film')), bytes);

  const outcomes = await Promise.all((await get('home/films')).map((each) => said(each, 'done')));
  assert.equal(outcomes.filter(({ fetched }) => fetched > 0).length, 1);
  assert.deepEqual(readFileSync(path('home/films/film')), bytes);
});

test('their peers use one saved key, and each answers to the commands of its own machine', { skip }, async (t) => {
  const { path, bytes, start, run } = await openLab(t);
  await run('a', 'keygen', '--out', 'lab.key');
  await run('a', 'key', 'lab.key');
  const peers = await Promise.all(RECEIVERS.map((name) => said(start(name, 'peer', '--json'), 'listening')));
  await run('a', 'send', 'scratch/film', ...RECEIVERS.flatMap((name) => ['--to', name]));
  const copies = globSync(path('home/Downloads/**/film')).map((file) => readFileSync(file));
  assert.deepEqual(copies, [bytes, bytes, bytes]);

  assert.equal((await said(await run('a', 'stop', '--json'), 'stopped')).wasRunning, false);
  for (const [index, name] of RECEIVERS.entries()) {
    assert.equal((await said(await run(name, 'stop', '--json'), 'stopped')).pid, peers[index].pid);
  }
});
