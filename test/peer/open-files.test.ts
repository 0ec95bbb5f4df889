// On SMB, an update waits for an open file. test/platforms/homes does the same on a real share.

import assert from 'node:assert/strict';
import { globSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { formatMemberKey, generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { entriesOf, readEntries, writeEntries } from '../../src/sharing/update/stage/testing/random-trees.ts';
import { preloadedLibrary } from '../harness/preloaded-library.ts';
import { missingPrograms } from '../harness/programs.ts';
import { SwarmkeeperProcess } from '../harness/start-swarmkeeper.ts';
import { Stage } from './stage.ts';

const OPEN = /exam\/sheet is open/;
const version = (text: string) => entriesOf({ data: text, sheet: text, task: text });

test('on SMB, both users hear of an open file, and the update continues when it is closed', {
  skip: missingPrograms('cc'),
}, async (t) => {
  const stage = await Stage.open(t);
  const env = { ...process.env, LD_PRELOAD: preloadedLibrary(join(import.meta.dirname, 'open-files.c'), stage.folder) };
  const pupil = (...args: string[]) =>
    new SwarmkeeperProcess([...args, ...stage.args, '--data', stage.path('pupil')], { env });
  const said = (command, event: string) =>
    command.until(event, () => command.jsonLines.find((line) => line.event === event));

  await t.test('for a correction', async () => {
    writeFileSync(stage.path('key'), formatMemberKey(generateMemberKey()));
    const key = ['--key-file', stage.path('key')];
    await using peer = pupil('peer', '--api-port', '0', '--label', 'room', '--downloads', stage.path('in'), ...key);
    await said(peer, 'listening');
    const send = (text: string) => {
      writeEntries(stage.path('sent/exam'), version(text));
      return stage.run('send', stage.path('sent/exam'), '--to', 'room', '--keep-edits', ...key);
    };
    assert.equal((await send('1').ended()).code, 0);
    const [copy] = globSync(stage.path('in/*/exam'));
    await using sheet = await open(join(copy, 'sheet'), 'a');
    const correction = send('2');
    await correction.until('it names the file', () => OPEN.test(correction.stdout));
    assert.equal((await said(peer, 'stalled')).code, 'FILE_OPEN');
    assert.deepEqual(readEntries(copy), version('1'));
    await sheet.write(' and my answer');
    await sheet.close();
    assert.equal((await correction.ended()).code, 0);
    assert.deepEqual(readEntries(copy), new Map([...version('2'), ['sheet (edited)', '1 and my answer']]));
  });

  await t.test('for a follower', async () => {
    writeEntries(stage.path('watched/exam'), version('1'));
    const { process: watcher } = await stage.share(stage.path('watched/exam'), '--watch');
    await using follower = pupil('get', 'exam', '--follow', '-o', stage.path('followed'));
    await said(follower, 'updated');
    await using sheet = await open(stage.path('followed/exam/sheet'), 'r');
    writeFileSync(stage.path('watched/exam/sheet'), '2');
    for (const command of [follower, watcher])
      await command.until('it names the file', () => OPEN.test(command.stderr));
    assert.deepEqual(readEntries(stage.path('followed/exam')), version('1'));
    await sheet.close();
    await waitFor('the next version', () =>
      watcher.jsonLines.some(({ event, version }) => event === 'follower' && version === 2),
    );
    await stage.assertSame('watched/exam', 'followed/exam');
  });
});
