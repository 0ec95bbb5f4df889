// Both commands with both options. sim/swarm/stories/deliver-again.sim.test.ts has the longer stories.

import assert from 'node:assert/strict';
import { globSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { formatMemberKey, generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import { connectPeer } from '../../src/index.ts';
import { entriesOf, readEntries, writeEntries } from '../../src/peer/store/stage/testing/random-trees.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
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
  for (const who of ['pupil', 'teacher']) {
    const peer = run(who, 'peer', '--api-port', '0', '--label', who, '--downloads', stage.path(`${who}-in`));
    await peer.printed('it listens', ({ event }) => event === 'listening');
  }
  await using teacher = await connectPeer({ data: stage.path('teacher') });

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
      const { delivery } = await waitFor('the delivery', async () =>
        (await teacher.list()).find((each) => each.name === name && each.delivery?.done === 1),
      );
      assert.equal(delivery?.mode, mode);
      assert.deepEqual(readEntries(copy), entriesOf({ task: 'third', ...sheets }));
    });
  }
});
