import assert from 'node:assert/strict';
import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { announceContents } from '../harness/announce-contents.ts';
import { newInfoHash } from '../harness/udp-client.ts';
import { scenesUnderLoad, underLoad } from './stage.ts';

/** Seconds until another member may replace a dead voter. */
const REPLACE_AFTER = 2;

test('an instance that starts during an election joins and gets all data', (t) =>
  underLoad(t, {}, async (stage) => {
    const master = await stage.master();
    await Promise.all([master.kill(), stage.add('d')]);
    await stage.serves();
    await master.start();
    await stage.voters(3);
  }));

test('joining', (t) =>
  scenesUnderLoad(
    t,
    { args: ['--replace-after', String(REPLACE_AFTER)] },
    {
      'a slave whose data folder was deleted returns as a new member and replaces its old self': async (stage) => {
        const slave = await stage.slave();
        const before = (await slave.api.cluster()).self;
        await slave.kill();
        await rm(slave.dataDir, { recursive: true });
        await slave.start();
        await stage.voters(3);
        const { self } = await slave.api.cluster();
        const { members } = await (await stage.master()).api.cluster();
        const voters = members.filter(({ voter }) => voter).map(({ id }) => id);
        assert.deepEqual([voters.includes(self), voters.includes(before)], [true, false]);
        await stage.assertNoElection();
      },

      'two instances that start at the same time both join and become voters': async (stage) => {
        await Promise.all([stage.add('d'), stage.add('e')]);
        await stage.voters(5);
        await stage.assertNoElection();
      },
    },
  ));

test('an instance that joins after the log was trimmed gets a copy of the tables, then the remaining entries', (t) =>
  underLoad(t, { args: ['--keep-log', '1'] }, async (stage) => {
    const { api, clientPort } = await stage.master();
    // Two MiB of names.
    const contents = Array.from({ length: 8_192 }, () => ({ infoHash: newInfoHash(), name: 'n'.repeat(255), size: 1 }));
    await announceContents(clientPort, contents);
    await waitFor('the master to trim its log', async () => {
      const { commitIndex } = await api.cluster();
      return (await api.metric('log_entries')) < commitIndex - 1;
    });
    const [d] = await Promise.all([stage.add('d'), stage.add('e')]);
    await stage.voters(5);
    await stage.assertNoElection();
    assert.notDeepEqual(await readdir(join(d.dataDir, 'snapshots')), []);
  }));
