import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { AdminAccess } from '../../src/cli/admin/admin-access.ts';
import { removeMember } from '../../src/cli/admin/remove-member.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { Stage } from '../faults/stage.ts';
import { runSwarmkeeper } from '../harness/start-swarmkeeper.ts';

/** Without a pause, the commands would keep a core busy. */
const STATUS_PAUSE_MS = 700;

const at = ({ clientPort }) => ['--tracker', `127.0.0.1:${clientPort}`];

/** Waits until `status` advises a command that begins with these words, and returns its arguments. */
function advised(member, words) {
  return waitFor(`the advice to run ${words}`, async () => {
    const { stdout } = await runSwarmkeeper(['status', ...at(member)]);
    const command = new RegExp(`\`swarmkeeper (${words} .*?)\``).exec(stdout)?.[1];
    if (command === undefined) await sleep(STATUS_PAUSE_MS);
    return command?.split(' ');
  });
}

/** Returns an administrator's access whose second request waits for `other`. The first one reads the members. */
async function overtakenBy(other, { clientPort }) {
  const access = await AdminAccess.open({ tracker: { host: '127.0.0.1', port: clientPort } });
  let requests = 0;
  return {
    tracker: access.tracker,
    async ask(request) {
      if (++requests === 2) await other();
      return await access.ask(request);
    },
  };
}

async function refusalOf(member, name) {
  const { code, stderr } = await runSwarmkeeper(['members', 'remove', name, ...at(member)]);
  assert.equal(code, 1);
  return stderr;
}

test('the commands that status names repair a lost disk, and a majority that is permanently lost', async (t) => {
  await using stage = await Stage.open({ args: ['--replace-after', '3600'] });
  await stage.begin();
  const master = await stage.master();
  const [slave, victim] = stage.alive.filter((member) => member !== master);
  await stage.play(async () => {});

  await t.test('a member stays if it runs, or if the cluster needs it', async () => {
    assert.match(await refusalOf(slave, victim.name), new RegExp(`: ${victim.name} is alive.*stop it first`));
    await victim.kill();
    assert.match(await refusalOf(slave, victim.name), /is needed for a safe majority.*start another instance first/);
    assert.equal((await master.api.cluster()).members.length, 3);
  });

  await t.test('a replacement is ready after the removal, and the survivors all the time', async () => {
    await rm(victim.dataDir, { recursive: true });
    await victim.start();
    await waitFor('the replacement to catch up', async () => {
      const states = await Promise.all([master, slave, victim].map(({ api }) => api.readiness()));
      assert.ok(!states.slice(0, 2).some((state) => /NOT_VOTING|CATCHING_UP/.test(state)), states.join());
      assert.notEqual(states[2], 'ok');
      return states.join() === 'ok,ok,NOT_VOTING';
    });
    const removeAsAdvised = async () => {
      const removal = await runSwarmkeeper(await advised(slave, 'members remove'));
      assert.deepEqual([removal.code, removal.stdout], [0, `Removed ${victim.name} from the cluster.\n`]);
    };
    // A second removal has found the member in the list, but comes too late. It succeeds too.
    await removeMember(await overtakenBy(removeAsAdvised, slave), victim.name);
    await victim.api.ready();
    const { stdout } = await runSwarmkeeper(['members', '--json', ...at(victim)]);
    const listed = stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line));
    assert.deepEqual(listed.map(({ name, voter }) => `${name} ${voter}`).sort(), ['a true', 'b true', 'c true']);
  });

  await t.test('the last survivor has all data for a new cluster, also after its restart', async () => {
    await Promise.all([master.kill(), victim.kill()]);
    await slave.instance.stop();
    await slave.start();
    const backup = await advised(slave, 'backup');
    const restore = await advised(slave, 'restore');
    const lost = (await slave.api.cluster()).members.find(({ alive }) => !alive);
    assert.match(await refusalOf(slave, lost.id), /without a master.*swarmkeeper backup/);

    const paths = { FILE: stage.folderOf('films.backup'), 'NEW-FOLDER': stage.folderOf('restored') };
    const run = async (args) => {
      const { code, stderr } = await runSwarmkeeper(args.map((arg) => paths[arg] ?? arg));
      assert.equal(code, 0, stderr);
    };
    await run(backup);
    await slave.instance.stop();
    await run(restore);
    const restored = await stage.add('restored');
    await restored.api.ready();
    await stage.load.verify(restored.api, 'the new cluster');
  });
});

test('an instance is not ready if it changes its key while a slave has missed the round before', async () => {
  const old = '0123456789abcdef'.repeat(4);
  const next = 'fedcba9876543210'.repeat(4);
  const withKeys = (key, second = '') => ({
    args: ['--expect', '3'],
    env: { SWARMKEEPER_KEY: key, SWARMKEEPER_SECOND_KEY: second },
  });
  // Only a may found a cluster alone, so it is the master.
  const members = { a: { ...withKeys(old, next), args: [] }, b: withKeys(old), c: withKeys(old, next) };
  await using stage = await Stage.open({ instances: 1, members });
  await stage.begin();
  const [b, c] = await Promise.all([stage.add('b'), stage.add('c')]);
  await stage.voters(3);
  await c.instance.stop();
  members.c = withKeys(next, old);
  const early = await stage.add('c');
  await waitFor('c to be refused by b', () => /refused from the cluster's network/.test(b.stderr));
  await waitFor('c to follow the master', async () => (await early.api.readiness()) !== 'NO_MASTER');
  await early.api.settled();
  assert.equal(await early.api.readiness(), 'CATCHING_UP');

  await b.instance.stop();
  members.b = withKeys(old, next);
  await stage.add('b');
  for (const { api } of stage.alive) await api.ready();
});
