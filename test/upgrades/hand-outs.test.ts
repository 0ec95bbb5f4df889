// Release 0.6.0 neither names a hand-out nor knows classes.

import assert from 'node:assert/strict';
import { globSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { formatMemberKey, generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { SWARMKEEPER, SwarmkeeperProcess } from '../harness/start-swarmkeeper.ts';
import { Stage } from '../peer/stage.ts';
import { programOf, releaseOf } from './releases.ts';

/** A teacher and a pupil, who both begin with 0.6.0. The pupil's download folder is behind a link. */
async function lesson(t) {
  const processes = new AsyncDisposableStack();
  t.after(() => processes.disposeAsync());
  const stage = await Stage.open(t);
  const old = await programOf(releaseOf('0.6.0'));
  const programs = { teacher: old, pupil: old };
  const peers = new Map();
  writeFileSync(stage.path('key'), formatMemberKey(generateMemberKey()));
  for (const folder of ['exam', 'disk']) mkdirSync(stage.path(folder));
  symlinkSync('disk', stage.path('pupil-in'));
  writeFileSync(stage.path('exam/sheet'), 'Answer:');
  const spawn = (who, ...args) =>
    processes.use(new SwarmkeeperProcess([...args, '--data', stage.path(who)], { program: programs[who] }));
  const run = (who, ...args) => spawn(who, ...args, '--key-file', stage.path('key'), ...stage.args);
  const start = async (who) => {
    const process = run(who, 'peer', '--api-port', '0', '--label', who, '--downloads', stage.path(`${who}-in`));
    const { url } = await process.until('it listens', () => process.jsonLines.find((line) => line.url));
    peers.set(who, { process, url });
  };
  const send = async (who, path, to, ...options) => {
    const { code, stderr } = await run(who, 'send', path, '--to', to, '--keep-edits', ...options).ended();
    assert.equal(code, 0, stderr);
  };
  const api = async (route, body?) => {
    const post = body && {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(body),
    };
    return await (await fetch(`${peers.get('teacher').url}api/v1/${route}`, post)).json();
  };
  const copy = (name) => waitFor(`the copy ${name}`, () => globSync(stage.path('disk/*', name, 'sheet'))[0]);
  await Promise.all(['teacher', 'pupil'].map(start));
  return {
    copy,
    handOut: (...options) => send('teacher', stage.path('exam'), 'pupil', ...options),
    async newClass() {
      const request = { path: stage.path('exam'), to: ['pupil'], again: 'new-class' };
      await api('previews/send', { ...request, token: (await api('previews', request)).token });
    },
    async handIn(name, text) {
      const sheet = await copy(name);
      writeFileSync(sheet, text);
      await send('pupil', sheet.replace(/.sheet$/, ''), 'teacher');
    },
    async upgrade(who) {
      peers.get(who).process.kill('SIGTERM');
      await peers.get(who).process.ended();
      programs[who] = SWARMKEEPER;
      await start(who);
    },
    counts: async () => (await api('hand-ins')).handOuts.map(({ done, total }) => `${done} of ${total}`),
    list: async () => (await spawn('teacher', 'list').ended()).stdout,
    answers: () =>
      globSync(stage.path('teacher-in/*/*/sheet'))
        .map((path) => readFileSync(path, 'utf8'))
        .sort(),
  };
}

test('an answer of 0.6.0 stays although it names no hand-out, and a new class gets a clean copy after the upgrade', async (t) => {
  const { handOut, handIn, upgrade, counts, newClass, copy, answers } = await lesson(t);
  await handOut('--background');
  await handIn('exam', 'first');
  await Promise.all(['teacher', 'pupil'].map(upgrade));
  assert.deepEqual(await counts(), []);
  await newClass();
  assert.equal(readFileSync(await copy('exam (2)'), 'utf8'), 'Answer:');
  await handIn('exam (2)', 'second');
  assert.deepEqual(await counts(), ['1 of 1']);
  assert.deepEqual(answers(), ['first', 'second']);
});

test('a copy that 0.6.0 has received names its hand-out once that is sent again', async (t) => {
  const { handOut, handIn, upgrade, list, answers } = await lesson(t);
  await handOut();
  await handIn('exam', 'first');
  await handIn('exam', 'second');
  assert.ok(answers().includes('second'));
  await Promise.all(['teacher', 'pupil'].map(upgrade));
  await handOut();
  await handIn('exam', 'Answer:');
  assert.match(await list(), /exam: 1 of 1 has handed in since .*\n {2}\S+: handed in unchanged\n/);
  assert.ok(answers().includes('second'));
});
