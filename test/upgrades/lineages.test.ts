// Release 0.6.0 signs an update from another folder with the key of the first one. The machine keeps that key
// through its upgrade.

import assert from 'node:assert/strict';
import { globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { formatMemberKey, generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import { inSoak } from '../../src/runtime/testing/variants.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { SWARMKEEPER, SwarmkeeperProcess } from '../harness/start-swarmkeeper.ts';
import { Stage } from '../peer/stage.ts';
import { programOf, releasesFrom } from './releases.ts';

/** A sender and a receiver, which both begin with 0.6.0. */
async function farm(t, verb) {
  const processes = new AsyncDisposableStack();
  t.after(() => processes.disposeAsync());
  const stage = await Stage.open(t);
  const old = await programOf(releasesFrom('0.6.0')[0]);
  const programs = { sender: old, node: old };
  const peers = new Map();
  writeFileSync(stage.path('key'), formatMemberKey(generateMemberKey()));
  const run = (who, ...args) => {
    const common = ['--data', stage.path(who), '--key-file', stage.path('key'), ...stage.args];
    return processes.use(new SwarmkeeperProcess([...args, ...common], { program: programs[who] }));
  };
  const start = async (who) => {
    peers.set(who, run(who, 'peer', '--api-port', '0', '--label', who, '--downloads', stage.path(`${who}-in`)));
    await peers.get(who).printed('it listens', ({ event }) => event === 'listening');
  };
  const stop = async (who) => {
    peers.get(who)?.kill('SIGTERM');
    await peers.get(who)?.ended();
  };
  const upgrade = async (who) => {
    await stop(who);
    programs[who] = SWARMKEEPER;
    if (peers.has(who)) await start(who);
  };
  const attempt = (folder, text, ...options) => {
    mkdirSync(stage.path(folder, 'app'), { recursive: true });
    // Peers of other tests would find equal contents.
    writeFileSync(stage.path(folder, 'app/main'), `${text} ${stage.folder}`);
    return run('sender', verb, stage.path(folder, 'app'), '--to', 'node', ...options).ended();
  };
  const texts = (name) =>
    globSync(stage.path('node-in/**', name, 'main')).map((path) => readFileSync(path, 'utf8').split(' ')[0]);
  const deliver = async (folder, text, ...options) => {
    const { code, stderr } = await attempt(folder, text, '--wait', ...options);
    assert.equal(code, 0, stderr);
    assert.deepEqual(texts('app'), [text]);
  };
  await start('node');
  return { start, stop, upgrade, attempt, deliver, texts, kept: () => texts('app *').sort() };
}

for (const verb of ['send', ...inSoak('share')]) {
  test(`${verb}: nightly updates of 0.6.0 continue after the upgrade`, async (t) => {
    const { upgrade, deliver, kept } = await farm(t, verb);
    await deliver('1', 'one', '--update');
    await deliver('2', 'two', '--update');
    await upgrade('sender');
    await upgrade('node');
    await deliver('2', 'corrected', '--keep-edits');
    await deliver('2', 'three', '--update');
    await deliver('1', 'four', '--update');
    await deliver('3', 'five', '--update');
    assert.deepEqual(kept(), ['two']);
  });
}

for (const verb of ['share', ...inSoak('send')]) {
  test(`${verb}: a stored update of 0.6.0 keeps the files of another folder after the upgrade`, async (t) => {
    const { start, stop, upgrade, attempt, deliver, texts, kept } = await farm(t, verb);
    await deliver('2025', 'wedding');
    await Promise.all([stop('node'), start('sender')]);
    assert.equal((await attempt('2026', 'beach', '--update', '--background')).code, 0);
    await upgrade('sender');
    await upgrade('node');
    await waitFor('the update', () => texts('app')[0] === 'beach' && kept().length > 0);
    assert.deepEqual(kept(), ['wedding']);
  });
}
