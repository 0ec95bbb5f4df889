import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { type Stage, scenesUnderLoad } from './stage.ts';

/** Network I/O with node:dgram and the HTTP server, as on systems other than Linux. */
const PORTABLE = { env: { SWARMKEEPER_PORTABLE: '1' } };

test('kill -9', (t) =>
  scenesUnderLoad(
    t,
    { members: { d: PORTABLE, e: PORTABLE } },
    {
      'a slave dies: the master keeps answering, and the slave catches up after its restart': async (stage) => {
        const slave = await stage.slave();
        await stage.load.midCommit();
        await slave.kill();
        await stage.serves();
        await slave.start();
        await stage.voters(3);
        await stage.assertNoElection();
      },

      'the master dies: a slave takes over without losing acknowledged changes, and the old master returns as a slave':
        async (stage) => {
          const master = await stage.master();
          await stage.load.midCommit();
          await master.kill();
          await stage.serves();
          await master.start();
          await stage.voters(3);
          assert.ok(stage.watch.sources.length > 1, 'another instance must have answered');
        },

      'both slaves die: the master stops answering until one of them is back': async (stage) => {
        const master = await stage.master();
        const slaves = stage.alive.filter((member) => member !== master);
        await stage.load.midCommit();
        await Promise.all(slaves.map((slave) => slave.kill()));
        await stage.watch.silent();
        await slaves[0].start();
        await stage.serves();
        await slaves[1].start();
        await stage.voters(3);
      },

      'all instances die at the same time: after a restart they have all data and serve again': async (stage) => {
        const { alive } = stage;
        await stage.load.midCommit();
        await Promise.all(alive.map((member) => member.kill()));
        await Promise.all(alive.map((member) => member.start()));
        await stage.voters(3);
      },

      'the master dies while a new instance starts: that one joins and gets all data': async (stage) => {
        const master = await stage.master();
        await Promise.all([master.kill(), stage.add('d')]);
        await stage.serves();
        await master.start();
        await stage.voters(3);
      },

      'the master and a slave of five die at the same time, in a cluster with both kinds of I/O: the other three keep serving':
        async (stage) => {
          await stage.add('e');
          await stage.voters(5);
          await waitFor('all to count five voters', () => allCountVoters(stage, 5));
          const dead = [await stage.master(), await stage.slave()];
          await stage.load.midCommit();
          await Promise.all(dead.map((member) => member.kill()));
          await stage.serves();
          await Promise.all(dead.map((member) => member.start()));
          await stage.voters(5);
        },
    },
  ));

async function allCountVoters({ alive }: Stage, count: number): Promise<boolean> {
  const views = await Promise.all(alive.map(({ api }) => api.cluster()));
  return views.every(({ members }) => members.filter(({ voter }) => voter).length === count);
}
