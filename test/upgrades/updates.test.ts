import assert from 'node:assert/strict';
import { appendFileSync } from 'node:fs';
import { test } from 'node:test';
import { entriesOf, readEntries, writeEntries } from '../../src/sharing/update/stage/testing/random-trees.ts';
import { SWARMKEEPER, SwarmkeeperProcess } from '../harness/start-swarmkeeper.ts';
import { doneOf, Stage } from '../peer/stage.ts';
import { programOf, releaseOf } from './releases.ts';

test('a download of 0.2.0 is updated to a version that 0.2.0 shares', async (t) => {
  const old = await programOf(releaseOf('0.2.0'));
  const stage = await Stage.open(t);
  const start = (program: string, command: string, ...args: string[]) =>
    new SwarmkeeperProcess([command, ...stage.args, '--data', stage.path(command), ...args], { program });
  const deliver = async (entries: Record<string, string>, program: string, ...args: string[]) => {
    writeEntries(stage.path('lesson'), entriesOf(entries));
    await using share = start(old, 'share', stage.path('lesson'));
    const { sha1, port } = await share.until('it seeds', () =>
      share.jsonLines.find(({ event }) => event === 'seeding'),
    );
    const from = ['--peer', `127.0.0.1:${port}`];
    await using get = start(program, 'get', String(sha1), '-o', stage.path('out'), '--no-seed', ...from, ...args);
    doneOf(await get.ended());
  };
  await deliver({ task: 'one', same: 'same', edited: 'old', 'gone/file': 'gone' }, old);
  appendFileSync(stage.path('out/lesson/edited'), ' and mine');
  const next = { task: 'two', same: 'same', edited: 'new', '.hidden': 'new' };
  await deliver(next, SWARMKEEPER, '--update');
  assert.deepEqual(readEntries(stage.path('out/lesson')), entriesOf({ ...next, 'edited (edited)': 'old and mine' }));
});
