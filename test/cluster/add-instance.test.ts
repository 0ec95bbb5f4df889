import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { freePorts } from '../harness/free-ports.ts';
import { RunningProcess } from '../harness/running-process.ts';
import {
  type Listening,
  LONG_ELECTION_TIMEOUT_MS,
  runSwarmkeeper,
  SWARMKEEPER,
  startSwarmkeeper,
  temporaryFolder,
} from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';

test('the command under "Add an instance" works after replacements and restarts', async () => {
  await using folder = await temporaryFolder();
  await using first = await startSwarmkeeper({ args: ['--election-timeout', String(LONG_ELECTION_TIMEOUT_MS)] });
  // The commands choose the ports that follow the first one.
  freePorts(4);
  const api = new TrackerApi(first);
  await api.ready();
  await using processes = new AsyncDisposableStack();

  /** Runs a command, by default the one that is shown now, and waits until its instance has joined. */
  async function add(earlier?: string) {
    const command = earlier ?? (await api.cluster()).joinCommand!;
    const line = `exec ${command.replace('bin/swarmkeeper', SWARMKEEPER)} --json`;
    const process = processes.use(new RunningProcess('env', ['-C', folder.path, 'sh', '-c', line]));
    const listening = await process.until('it listens', () => process.jsonLines.find(({ clientPort }) => clientPort));
    const { name, clientPort, data } = listening as unknown as Listening;
    await new TrackerApi({ clientPort }).ready();
    assert.equal((await new TrackerApi({ clientPort }).cluster()).master, (await api.cluster()).self);
    return { command, process, place: { name, clientPort, data } };
  }
  async function stop({ process, place }: Awaited<ReturnType<typeof add>>) {
    process.kill('SIGTERM');
    await process.ended();
    await waitFor('its end to be known', async () =>
      (await api.cluster()).members.some(({ name, alive }) => name === place.name && !alive),
    );
  }
  async function remove(instance: Awaited<ReturnType<typeof add>>) {
    await stop(instance);
    const tracker = `127.0.0.1:${first.clientPort}`;
    const { code, stderr } = await runSwarmkeeper(['members', 'remove', instance.place.name, '--tracker', tracker]);
    assert.equal(code, 0, stderr);
  }

  const second = await add();
  const third = await add();
  const replacement = await add();
  await remove(second);
  const fifth = await add();
  for (const key of ['name', 'clientPort', 'data'] as const) {
    assert.equal(new Set([second, third, replacement, fifth].map(({ place }) => place[key])).size, 4, key);
  }

  await stop(third);
  assert.deepEqual((await add(third.command)).place, third.place);

  // The next command finds the folder of the removed instance.
  await remove(fifth);
  await add();
  await waitFor('four living instances', async () => {
    const { members } = await api.cluster();
    return members.length === 4 && members.every(({ alive }) => alive);
  });
});
