import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { BROKER_SILENT_MS } from '../../src/cluster/transport/jms/bounds.ts';
import { startArtemis } from '../harness/brokers/artemis.ts';
import { missingArtemis } from '../harness/programs.ts';
import { type Stage, scenesUnderLoad } from './stage.ts';

/** A broker proves no death, so even a killed master is replaced only after this time. */
const electionTimeoutMs = 3_000;
/** Longer than the instances wait for a broker that has stopped responding. */
const BROKER_PAUSE_MS = BROKER_SILENT_MS + 1_000;
const BROKER_LOST = /Without a broker this instance cannot reach the others|the broker \S+ works again/;

async function termOf(stage: Stage): Promise<number> {
  return (await (await stage.master()).api.cluster()).term;
}

test('a cluster that communicates through a broker', { skip: missingArtemis() }, async (t) => {
  await using broker = await startArtemis();
  const args = ['--broker', broker.url, '--broker-login-file', broker.loginFile];
  await scenesUnderLoad(
    t,
    { args, electionTimeoutMs },
    {
      'the master dies, and the next one is paused: each time a slave takes over, and the old master returns as a slave':
        async (stage) => {
          for (const fault of ['killed', 'paused'] as const) {
            const old = await stage.master();
            const term = await termOf(stage);
            if (fault === 'killed') await old.kill();
            else old.pause();
            const next = await stage.master();
            await stage.serves();
            const nextTerm = await termOf(stage);
            assert.ok(nextTerm > term);
            if (fault === 'killed') await old.start();
            else old.resume();
            await stage.voters(3);
            assert.equal(await stage.master(), next);
            assert.equal(await termOf(stage), nextTerm, `the return of the ${fault} master caused an election`);
          }
          assert.ok(stage.watch.sources.length > 1, 'another instance must have answered');
        },

      'the broker is paused and delivers old messages afterwards, then it dies: the cluster recovers without help':
        async (stage) => {
          stage.allowWarnings(BROKER_LOST);
          broker.signal('SIGSTOP');
          await sleep(BROKER_PAUSE_MS);
          broker.signal('SIGCONT');
          await stage.serves();
          await stage.voters(3);

          await broker.stop();
          await stage.watch.silent();
          await broker.start();
          await stage.serves();
          await stage.voters(3);
        },
    },
  );
});
