import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { test } from 'node:test';
import { SnapshotSchema } from '../../src/api/event-schemas.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { listenTo } from '../harness/server-sent-events.ts';
import { scenesUnderLoad } from './stage.ts';
import { trimLog } from './trim-log.ts';

/** Seconds until another member may replace a dead voter. */
const REPLACE_AFTER = 2;
/** Such an instance founds no cluster of its own. */
const JOINING = { args: ['--expect', '3'] };

test('joining', (t) =>
  scenesUnderLoad(
    t,
    // A single founder fills its log at a fraction of the cost.
    {
      instances: 1,
      members: { b: JOINING, c: JOINING },
      args: ['--replace-after', String(REPLACE_AFTER), '--keep-log', '1'],
    },
    {
      'two instances that start at the same time after the log was trimmed get the tables and the rest, and become voters':
        async (stage) => {
          const { api, clientPort } = await stage.master();
          await trimLog(api, clientPort);
          const [b] = await Promise.all([stage.add('b'), stage.add('c')]);
          await stage.voters(3);
          await stage.assertNoElection();
          const heard = await listenTo(t, `${b.instance.url}/api/v1/events`);
          const { timeline } = SnapshotSchema.parse((await waitFor('the first event', () => heard.at(0))).data);
          assert.ok(timeline.some(({ kind }) => kind === 'snapshot-received'));
        },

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
    },
  ));
