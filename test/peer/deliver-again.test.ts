// Both commands with both options. sim/swarm/stories/deliver-again.sim.system.test.ts has the longer stories.

import assert from 'node:assert/strict';
import { globSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { formatMemberKey, generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import { connectPeer } from '../../src/index.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { entriesOf, readEntries, writeEntries } from '../../src/sharing/update/stage/testing/random-trees.ts';
import { Stage } from './stage.ts';

const RESET = { sheet: 'Answer:', 'sheet (edited)': '42' };
const KEPT = { sheet: '42' };
const CASES = [
  { verb: 'send', option: '--update', mode: 'mirror', sheets: RESET },
  { verb: 'share', option: '--update', mode: 'update', sheets: RESET },
  { verb: 'send', option: '--keep-edits', mode: 'keep-edits', sheets: KEPT },
  { verb: 'share', option: '--keep-edits', mode: 'keep-edits', sheets: KEPT },
];

test('`send` and `share --to` do the same with each option, in the foreground and in the background', async (t) => {
  const stage = await Stage.open(t);
  writeFileSync(stage.path('key'), formatMemberKey(generateMemberKey()));
  const run = (who: string, command: string, ...args: string[]) =>
    stage.run(command, ...args, '--data', stage.path(who), '--key-file', stage.path('key'));
  const startPeer = (who: string) => {
    const peer = run(who, 'peer', '--api-port', '0', '--label', who, '--downloads', stage.path(`${who}-in`));
    return peer.until('it listens', () => peer.jsonLines.find(({ event }) => event === 'listening'));
  };
  const [{ apiPort }] = await Promise.all(['teacher', 'pupil'].map(startPeer));
  await using teacher = await connectPeer({ data: stage.path('teacher') });
  const delivered = (name: string) =>
    waitFor('the delivery', async () =>
      (await teacher.list()).find((each) => each.name === name && each.delivery?.done === 1),
    );

  for (const { verb, option, mode, sheets } of CASES) {
    await t.test(`${verb} ${option}`, async () => {
      const name = verb + option;
      const deliver = async (task: string, how: string) => {
        writeEntries(stage.path(name), entriesOf({ task, sheet: 'Answer:' }));
        const { code, stderr } = await run('teacher', verb, stage.path(name), '--to', 'pupil', option, how).ended();
        assert.equal(code, 0, stderr);
      };
      await deliver('first', '--wait');
      const [copy] = globSync(stage.path('pupil-in/**', name));
      writeFileSync(join(copy, 'sheet'), '42');
      await deliver('second', '--wait');
      assert.deepEqual(readEntries(copy), entriesOf({ task: 'second', ...sheets }));

      await deliver('third', '--background');
      assert.equal((await delivered(name)).delivery?.mode, mode);
      assert.deepEqual(readEntries(copy), entriesOf({ task: 'third', ...sheets }));
    });
  }

  for (const verb of ['send', 'share']) {
    await t.test(`${verb} --update names the folder that it replaces, and refuses two of one name`, async () => {
      const [first, second] = ['2025', '2026'].map((year) => stage.path(year, `${verb}-photos`));
      for (const path of [first, second]) writeEntries(path, entriesOf({ photo: path }));
      const update = (...args: string[]) => run('teacher', verb, ...args, '--to', 'pupil', '--update').ended();
      const refused = await update(first, second, '--wait');
      assert.deepEqual([refused.code, globSync(stage.path('pupil-in/**', `${verb}-photos`))], [2, []]);
      assert.match(refused.stdout + refused.stderr, /have the same name/);
      assert.equal((await update(first, '--wait')).code, 0);
      assert.match((await update(second, '--wait')).stderr, /replaced your delivery of .*2025/);
      assert.match((await update(first, '--background')).stderr, /replaces your delivery of .*2026/);
    });
  }

  await t.test('the route for sending takes `update` too', async () => {
    await stage.write('scene', 1_000);
    const body = JSON.stringify({ path: stage.path('scene'), to: ['pupil'], update: true });
    const headers = { 'content-type': 'application/json' };
    const response = await fetch(`http://127.0.0.1:${apiPort}/api/v1/shares`, { method: 'POST', headers, body });
    assert.equal(response.status, 202, await response.text());
    assert.equal((await delivered('scene')).delivery?.mode, 'mirror');
  });
});
