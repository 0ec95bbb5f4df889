import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { type FreezableDisk, freezableDisk } from '../../src/runtime/testing/storage-faults.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { type StageMember, type StageOptions, scenesUnderLoad } from './stage.ts';

/** Three instances, each with its own disk that can hang. Returns undefined if this machine cannot provide such disks. */
function disksOf(t: TestContext): { disks: Map<string, FreezableDisk>; options: StageOptions } | undefined {
  const disks = new Map<string, FreezableDisk>();
  for (const name of ['a', 'b', 'c']) {
    const disk = freezableDisk(t);
    if (disk === undefined) return undefined;
    disks.set(name, disk);
  }
  const members = Object.fromEntries([...disks].map(([name, { folder }]) => [name, { dataDir: join(folder, 'data') }]));
  return { disks, options: { members, warnings: /the disk with .* does not respond/ } };
}

async function problemsOf(name: string, asked: StageMember): Promise<readonly string[]> {
  const { members } = await asked.api.cluster();
  return members.find((member) => member.name === name)!.problems;
}

test('a disk that hangs', async (t) => {
  const stand = disksOf(t);
  if (stand === undefined) return;
  await scenesUnderLoad(t, stand.options, {
    'at the master: the cluster keeps accepting changes, another instance takes over, and every instance shows why':
      async (stage) => {
        const victim = await stage.master();
        const other = await stage.slave();
        {
          await using _frozen = await stand.disks.get(victim.name)!.freeze();
          await stage.serves();
          await waitFor('another master', async () => (await stage.master()) !== victim);
          await waitFor('the problem to be reported', async () =>
            (await problemsOf(victim.name, other)).includes('disk-hangs'),
          );
          const metric = new RegExp(`member_problem{.*name="${victim.name}",problem="disk-hangs"} 1`);
          assert.match(await (await fetch(`http://127.0.0.1:${other.clientPort}/metrics`)).text(), metric);
          await stage.serves();
          // Its pages do not wait for the disk either, but report that its tables are behind.
          const contents = await fetch(`http://127.0.0.1:${victim.clientPort}/api/v1/contents`);
          assert.equal(contents.status, 503);
          assert.match(await contents.text(), /TABLES_BEHIND/);
        }
        await waitFor('the problem to disappear', async () => (await problemsOf(victim.name, other)).length === 0);
        await stage.voters(3);
      },

    'at the master: it can still step down on request, and stop': async (stage) => {
      const victim = await stage.master();
      const { process, pid, url } = victim.instance;
      {
        await using _frozen = await stand.disks.get(victim.name)!.freeze();
        await stage.load.acknowledges(10);
        const reply = await victim.api.fetch(`/api/v1/cluster/step-down`, { method: 'POST' });
        assert.equal(reply.status, 200, await reply.text());
        assert.notEqual(await stage.master(), victim);
        process.kill('SIGTERM');
        await waitFor('the process to end, except for its thread in the kernel', () => stateOf(pid) === 'Z');
        await waitFor('its message', () => /the disk with .* does not respond/.test(process.stderr));
        await assert.rejects(fetch(url), 'the port must be closed');
      }
      const { code } = await process.ended();
      assert.equal(code, 1);
      await stage.serves();
      await victim.start();
      await stage.voters(3);
    },

    'at a majority: HTTP clients are told to retry, and nothing is lost': async (stage) => {
      const master = await stage.master();
      const slave = await stage.slave();
      const query = `info_hash=${[...randomBytes(20)].map((byte) => `%${byte.toString(16).padStart(2, '0')}`).join('')}`;
      {
        await using _first = await stand.disks.get(master.name)!.freeze();
        await using _second = await stand.disks.get(slave.name)!.freeze();
        const url = `${master.instance.url}/announce?${query}&peer_id=-XX0001-000000000000&port=5000&left=1`;
        const reply = await fetch(url);
        assert.equal(reply.status, 503);
        assert.match(await reply.text(), /retry in/);
      }
      await stage.serves();
    },
  });
});

/** The process state as one letter, as in `ps`. */
function stateOf(pid: number): string {
  return readFileSync(`/proc/${pid}/stat`, 'latin1').replace(/^.*\) /, '')[0];
}
