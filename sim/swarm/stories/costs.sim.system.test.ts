// Costs that grow unnoticed. These tests count, so they give the same result on a busy machine.

import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { Exam } from './exam.ts';
import { heapSnapshot } from './heap.ts';
import { simulate } from './simulate.ts';

const MINUTE_MS = 60_000;
const MORE_VERSIONS = 12;
/** With a tenth to spare. A higher number needs a reason. */
const MOST_IDLE_EVENTS = { alone: 550, waiting: 1_300 };
const MOST_OBJECTS_PER_SHARE = 51;

/** Counts the living objects of each class of the peer. */
function liveObjects() {
  const { snapshot, nodes, strings } = heapSnapshot();
  const { node_fields: fields, node_types: types } = snapshot.meta;
  const sources = globSync(`${import.meta.dirname}/../../../src/{peer,runtime,net}/**/*.ts`);
  const classes = sources.flatMap((path) => readFileSync(path, 'utf8').match(/(?<=^(?:export )?class )\w+/gm) ?? []);
  const counts = new Map(classes.map((name) => [name, 0]));
  for (let at = 0; at < nodes.length; at += fields.length) {
    const name = strings[nodes[at + 1]];
    if (types[0][nodes[at]] === 'object' && counts.has(name)) counts.set(name, counts.get(name) + 1);
  }
  return counts;
}

/** Returns how often the peers wake in a minute, by their timers or by packets. */
async function eventsInIdleMinute(lab) {
  await lab.sleep(MINUTE_MS);
  const before = lab.world.events;
  await lab.sleep(MINUTE_MS);
  return lab.world.events - before;
}

simulate('a publisher and its follower keep nothing of earlier versions in memory', async (lab) => {
  const publisher = await lab.add('publisher');
  const follower = await lab.add('follower');
  lab.write(publisher, '/home/lesson/note', 1);
  await publisher.call((peer) => peer.share('/home/lesson', { watch: true }));
  await follower.call((peer) => peer.get('lesson', { follow: true }));
  let version = 1;
  const objectsAfter = async (versions) => {
    for (const last = version + versions; version < last;) {
      lab.write(publisher, '/home/lesson/note', ++version);
      await lab.until(`version ${version}`, () => follower.contents[0]?.following?.version === version);
    }
    await lab.sleep(MINUTE_MS);
    return liveObjects();
  };
  const early = await objectsAfter(3);
  const late = await objectsAfter(MORE_VERSIONS);
  assert.equal(late.get('PeerContent'), 2);
  const growing = [...late].filter(([name, count]) => count - early.get(name) >= MORE_VERSIONS / 2);
  assert.deepEqual(growing, []);
});

simulate('shares that nobody asks for have no parts for transfers, and most have no store', async (lab) => {
  // The simulation must load the peer's modules first.
  const { DORMANT_TOGETHER } = await import('../../../src/peer/store/writing/open-contents.ts');
  const shares = DORMANT_TOGETHER + 2;
  const seeder = await lab.add('seeder');
  const before = liveObjects();
  for (let number = 1; number <= shares; number++) {
    lab.write(seeder, `/home/file-${number}`, 100);
    await seeder.call((peer) => peer.share(`/home/file-${number}`));
  }
  await lab.sleep(MINUTE_MS);
  assert.equal(seeder.contents.length, shares);
  const after = liveObjects();
  const added = (name) => after.get(name) - before.get(name);
  assert.ok(added('Connections') <= 0, `${added('Connections')} contents have connections`);
  assert.ok(added('PieceStore') <= 2, `${added('PieceStore')} contents have a store`);
  const perShare = after.keys().reduce((sum, name) => sum + added(name), 0) / shares;
  assert.ok(perShare <= MOST_OBJECTS_PER_SHARE, `${perShare} objects per share`);

  const getter = await lab.add('getter');
  await getter.call((peer) => peer.get('file-1'));
  await lab.until('the first file has arrived', () => getter.contents[0]?.state === 'seeding');
});

simulate('an idle peer wakes no more often with a hundred contents than with one', async (lab) => {
  const seeder = await lab.add('seeder');
  const share = async (number) => {
    lab.write(seeder, `/home/${number}`, 100);
    await seeder.call((peer) => peer.share(`/home/${number}`));
  };
  await share(1);
  const withOne = await eventsInIdleMinute(lab);
  for (let number = 2; number <= 100; number++) await share(number);
  const withMany = await eventsInIdleMinute(lab);
  assert.ok(
    withMany <= 1.1 * withOne && withOne <= MOST_IDLE_EVENTS.alone,
    `${withOne} events with one, and ${withMany} with many`,
  );
});

simulate('deliveries that wait for latecomers share one search, and have no timers of their own', async (lab) => {
  const exam = await Exam.open(lab);
  await exam.pupil('anna');
  await exam.share('room');
  const withOne = await eventsInIdleMinute(lab);
  for (let number = 2; number <= 10; number++) {
    lab.write(exam.teacher, `/home/${number}`, 100);
    await exam.teacher.call(async (peer) => peer.offer((await peer.share(`/home/${number}`)).sha1, ['room']));
  }
  const withMany = await eventsInIdleMinute(lab);
  assert.ok(exam.teacher.contents.every(({ delivery }) => delivery.awaited));
  assert.ok(
    withMany <= 1.1 * withOne && withOne <= MOST_IDLE_EVENTS.waiting,
    `${withOne} events with one, and ${withMany} with many`,
  );
});
