// Releases up to 0.5.0 do not know `share --to --keep-edits`.

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { formatMemberKey, generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import { entriesOf, readEntries, writeEntries } from '../../src/peer/store/stage/testing/random-trees.ts';
import { inSoak } from '../../src/runtime/testing/variants.ts';
import { mixedPeers } from './mixed-peers.ts';
import { releaseOf } from './releases.ts';

for (const version of ['0.5.0', ...inSoak('0.4.0', '0.3.0')]) {
  test(`${version} keeps its edits, and counts for a correction only after its upgrade`, async (t) => {
    await using peers = await mixedPeers(t, releaseOf(version));
    const { stage } = peers;
    writeFileSync(stage.path('key'), formatMemberKey(generateMemberKey()));
    const key = ['--key-file', stage.path('key')];
    const pupil = await peers.peer('old', '--label', 'lab', ...key);
    const write = (task: string) => writeEntries(stage.path('exam'), entriesOf({ task, sheet: 'Answer:' }));
    const deliver = async (expected: number, task: string, sheet: string) => {
      const command = peers.run('new', 'share', stage.path('exam'), '--to', 'lab', '--keep-edits', '--wait', ...key);
      const { code, stderr } = await command.ended();
      assert.deepEqual(readEntries(stage.path('old-in/exam')), entriesOf({ task, sheet }));
      assert.equal(code, expected, stderr);
      return stderr;
    };
    write('first');
    await deliver(0, 'first', 'Answer:');
    writeFileSync(stage.path('old-in/exam/sheet'), 'It is 4');
    await deliver(1, 'first', 'It is 4');
    write('second');
    assert.match(await deliver(1, 'first', 'It is 4'), /its release cannot do --keep-edits/);

    pupil.kill('SIGINT');
    await pupil.ended();
    peers.upgrade();
    await peers.peer('old', '--label', 'lab', ...key);
    await deliver(0, 'second', 'It is 4');
  });
}

test('a running peer of 0.5.0 takes `send --update`, and must be restarted for `share --keep-edits`', async (t) => {
  await using peers = await mixedPeers(t, releaseOf('0.5.0'));
  await Promise.all([peers.peer('old'), peers.stage.write('exam', 1_000)]);
  peers.upgrade();
  const run = (verb: string, option: string) =>
    peers.run('old', verb, peers.stage.path('exam'), '--to', 'lab', option, '--background').ended();
  const refused = await run('share', '--keep-edits');
  assert.equal(refused.code, 1);
  assert.match(refused.stderr, /lacks --keep-edits for `share`; restart it/);
  assert.equal((await run('send', '--update')).code, 0);
  const modes = (await peers.list('old')).map(({ delivery }) => delivery?.mode);
  assert.deepEqual(modes, ['mirror']);
});
