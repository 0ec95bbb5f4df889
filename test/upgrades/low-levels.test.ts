// The last release keeps a low feature level while a member is dead, and writes the operations of that level.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { LEAST_LEVEL } from '../../src/tracker/base/feature-levels.ts';
import { type SwarmkeeperInstance, startSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { UdpClient } from '../harness/udp-client.ts';
import { Site } from '../private/site.ts';
import { LAST_RELEASE, programOf } from './releases.ts';
import { FIXTURES, type Fixture, nameOf, networkOf, unpack } from './stored/fixture.ts';
import { ANN, announce } from './stored/private-story.ts';
import { FILM, infoHashOf } from './stored/story.ts';
import { textOf } from './stored/view.ts';

const NAMES = ['level-1-public-raft', 'level-3-private-raft'];

for (const fixture of FIXTURES.filter((each) => NAMES.includes(nameOf(each)))) {
  test(`beside ${LAST_RELEASE.version}, a ${fixture.kind} cluster of level ${fixture.level} agrees, until a new master raises it`, async () => {
    await using folder = await temporaryFolder();
    unpack(fixture, folder.path);
    const network = networkOf(fixture);
    const program = await programOf(LAST_RELEASE);
    const args = ['--expect', '3', '--replace-after', '3600'];
    const start = (name: string, options = {}) =>
      startSwarmkeeper({ network, args, dataDir: join(folder.path, name), ...options });
    // The member 0 stays dead. A learner is never elected, so the master has the last release.
    await using old = await start('1', { program });
    await using other = await start('2', { program });
    await using learner = await start('new');
    await waitFor(
      'the learner to serve',
      async () => (await new TrackerApi(learner).request('GET', '/healthz')).status === 200,
    );
    await change(fixture, learner, 1);
    await assertSame(fixture, [old, other, learner], fixture.level);

    await other.stop();
    await using upgraded = await start('2');
    const api = new TrackerApi(old);
    await new TrackerApi(upgraded).ready();
    const { master, self } = await api.cluster();
    if (master === self) assert.equal((await api.request('POST', '/api/v1/cluster/step-down', {})).status, 200);
    await change(fixture, old, 2);
    await assertSame(fixture, [old, upgraded, learner], LEAST_LEVEL);
  });
}

async function change({ kind }: Fixture, instance: SwarmkeeperInstance, round: number): Promise<void> {
  if (kind === 'public') {
    await using client = await UdpClient.open('127.0.0.1', instance.clientPort);
    await client.announce({ infoHash: infoHashOf(FILM), port: 100 + round });
    return;
  }
  await announce(instance, { ...ANN, uploaded: ANN.uploaded + 2 * round });
  // The removal of a user takes a position in the feeds only from level 4 on.
  await new Site().change(instance, 'users', { users: [{ id: 'gil' }] });
  await new Site().change(instance, 'users', { remove: ['gil'] });
  await announce(instance, { ...ANN, uploaded: ANN.uploaded + 2 * round + 1 });
}

async function assertSame({ kind }: Fixture, instances: readonly SwarmkeeperInstance[], level: number): Promise<void> {
  const living = await waitFor(`the same entry at level ${level}`, async () => {
    const { members, commitIndex, featureLevel } = await new TrackerApi(instances[0]).cluster();
    const alive = members.filter(({ alive }) => alive);
    // The hash of an entry is empty until it has been computed.
    const isCurrent = ({ appliedIndex, stateHash }) => appliedIndex === commitIndex && stateHash !== '';
    return featureLevel === level && alive.every(isCurrent) && alive;
  });
  assert.deepEqual(
    living.map(({ stateHash }) => stateHash),
    instances.map(() => living[0].stateHash),
  );
  if (kind === 'public') return;
  const feeds = await Promise.all(instances.map(async (instance) => JSON.parse(await textOf(instance, 'totals'))));
  for (const feed of feeds) assert.deepEqual(feed, feeds[0]);
}
