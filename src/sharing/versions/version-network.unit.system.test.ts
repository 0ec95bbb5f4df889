import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { parseInfoHash } from '../../bittorrent/info-hash.ts';
import { versionSwarmOf } from '../../bittorrent/version-swarm.ts';
import { testContent, testVersion } from '../../peer/base/versions/testing/test-versions.ts';
import { encodeVersion, type Version } from '../../peer/base/versions/version.ts';
import { ADDRESSES } from '../machines/members/member-introductions.ts';
import { MemberLink, SILENCE_MS } from '../machines/members/member-link.ts';
import { LONGEST_SEARCH_MS, PUBLISHER_NEIGHBOURS } from './key-swarm.ts';
import { MAX_LISTED_MACHINES } from './machine-list.ts';
import { VERSIONS_FORMAT as format, MAX_REPORTS_IN_MESSAGE } from './swarm-messages.ts';
import { type TestMember, TestSwarm } from './testing/test-swarm.ts';
import { NEWEST_WITHIN_MS, SETTLE_MS } from './version-network.ts';

const FIRST = testVersion(1);
const { key } = FIRST;
const TRUE_WITHIN_MS = 10_000;

/** Each follower meets the publisher first, and then those that came before it. */
async function classroom(t: TestContext, count: number, isFirewalled = false) {
  const swarm = new TestSwarm(t);
  const publisher = await swarm.machine();
  publisher.publish(FIRST);
  const followers: (TestMember & ReturnType<TestMember['follow']>)[] = [];
  for (let i = 0; i < count; i++) {
    const machine = await swarm.machine({ isFirewalled });
    machine.versions.follow(FIRST, { peers: [publisher.endpoint], onVersion() {} }).close();
    followers.push({ ...machine, ...machine.follow(FIRST, [publisher, ...followers]) });
    await swarm.pass(100);
  }
  await swarm.pass(3_000);
  return { swarm, publisher, followers };
}

function listOf({ versions }: TestMember): string[] {
  return versions
    .machines(key)
    .map(({ name, number, state, isPresent }) => `${name} ${number} ${state}${isPresent ? '' : ', absent'}`);
}

/** Connects to a member as one that says whatever the test wants. */
async function stranger(swarm: TestSwarm, to: TestMember, swarmOf: Version = FIRST) {
  const link = await swarm.network.transport('10.0.9.9').connect(to.endpoint);
  const infoHash = parseInfoHash(versionSwarmOf(swarmOf.key));
  const { clock, random } = swarm.scope;
  const peerId = random.bytes(20);
  const member = new MemberLink(link, { format, infoHash, clock, peerId, received() {}, closed() {} });
  link.start(member);
  const say = async (version: Uint8Array) => {
    member.sendState({ port: 1, version, isPublisher: false });
    await swarm.deliver();
  };
  return { member, say };
}

test('30 followers get a version without any time passing, and the publisher tells only a few of them', async (t) => {
  const { swarm, publisher, followers } = await classroom(t, 30);
  const before = publisher.traffic.sentBytes;
  publisher.publish(testVersion(2));
  await swarm.deliver();
  for (const { received } of followers) assert.deepEqual(received, [2]);
  await swarm.pass(2_000);
  assert.ok(
    publisher.traffic.sentBytes - before <= PUBLISHER_NEIGHBOURS * 250,
    `${publisher.traffic.sentBytes - before} bytes`,
  );
  assert.deepEqual(
    listOf(publisher),
    followers.map(({ number }) => `pc-${number} 2 current`),
  );
  assert.deepEqual(
    publisher.versions.machines(key).map(({ host }) => host),
    followers.map(({ endpoint }) => endpoint.host),
  );
});

test('followers that cannot reach each other all stay with the publisher', async (t) => {
  const { swarm, publisher, followers } = await classroom(t, 10, true);
  publisher.publish(testVersion(2));
  await swarm.deliver();
  for (const { received } of followers) assert.deepEqual(received, [2]);
});

test('followers that know only the publisher learn their neighbours from it, and search no further', async (t) => {
  const { swarm, publisher } = await classroom(t, 0);
  const machines = await Promise.all(Array.from({ length: 30 }, () => swarm.machine()));
  const followers = machines.map((machine) => machine.follow(FIRST, [publisher]));
  await swarm.pass(5_000);
  const hosts = followers.map(({ following }) => following.swarm.members.greeted.map(({ link }) => link.remote.host));
  assert.equal(hosts.filter((each) => each.includes(publisher.endpoint.host)).length, PUBLISHER_NEIGHBOURS);
  for (const [i, { admitted, traffic }] of machines.entries()) {
    const open = new Set([publisher.endpoint, ...admitted].map(({ host }) => host));
    assert.ok(hosts[i].length >= 3 && open.isSupersetOf(new Set(hosts[i])), `${hosts[i]}`);
    assert.equal(traffic.searches, 0);
  }
});

test('a follower that reaches none of the introduced members searches for others', async (t) => {
  const { followers } = await classroom(t, PUBLISHER_NEIGHBOURS + 1, true);
  assert.equal(followers.at(-1)!.traffic.searches, 1);
});

test('a stranger can introduce only a few addresses, and none on loopback', async (t) => {
  const { swarm, publisher } = await classroom(t, 0);
  const { member, say } = await stranger(swarm, publisher);
  await say(encodeVersion(FIRST));
  for (let port = 1; port <= 100; port++) {
    member.send({ members: ['127.0.0.1', '10.0.9.8'].map((host) => ({ host, port })) });
    await swarm.deliver();
  }
  assert.deepEqual(
    publisher.admitted.map(({ host }) => host),
    Array(ADDRESSES.burst).fill('10.0.9.8'),
  );
});

test('idle followers send little, with a publisher and without one', async (t) => {
  const { swarm, publisher, followers } = await classroom(t, 10);
  const bytesPerMinute = async () => {
    const sent = () => followers.reduce((sum, { traffic }) => sum + traffic.sentBytes, 0);
    const before = sent();
    await swarm.pass(5 * 60_000, 1_000);
    return (sent() - before) / 5 / followers.length;
  };
  // Four bytes to each neighbour every few seconds, and a report.
  assert.ok((await bytesPerMinute()) < 900);
  assert.equal(listOf(publisher).filter((line) => line.endsWith('1 current')).length, 10);
  await publisher.stop();
  await swarm.pass(2 * LONGEST_SEARCH_MS, 1_000);
  assert.ok(followers.every(({ following }) => !following.swarm.hasPublisher && following.swarm.members.count > 0));
  assert.ok((await bytesPerMinute()) < 800);
});

test('a machine that was off learns the newest version from another follower in one step, while the publisher is off', async (t) => {
  const { swarm, publisher, followers } = await classroom(t, 2);
  for (const number of [2, 3, 4]) publisher.publish(testVersion(number));
  await swarm.deliver();
  await publisher.stop();
  const late = (await swarm.machine()).follow(FIRST, [publisher, followers[1]]);
  await swarm.deliver();
  assert.deepEqual(late.received, [4]);
});

test('after a restart of the publisher, its followers receive its next version and report again', async (t) => {
  const { swarm, publisher, followers } = await classroom(t, 8);
  await publisher.stop();
  await swarm.pass(500);
  const again = await swarm.machine({ number: publisher.number });
  again.publish(testVersion(2));
  await swarm.pass(6_000);
  assert.deepEqual(
    listOf(again),
    followers.map(({ number }) => `pc-${number} 2 current`),
  );
});

test('a part of the swarm that has lost the publisher searches for the rest', async (t) => {
  const swarm = new TestSwarm(t);
  const publisher = await swarm.machine();
  const island = await Promise.all(Array.from({ length: 5 }, () => swarm.machine()));
  const followers = island.map((each) => each.follow(FIRST, [...island, publisher]));
  await swarm.pass(10_000, 500);
  assert.ok(followers.every(({ following }) => following.swarm.members.count === 4 && !following.swarm.hasPublisher));
  publisher.publish(testVersion(2));
  await swarm.pass(LONGEST_SEARCH_MS, 500);
  for (const { received } of followers) assert.deepEqual(received, [2]);
});

test('the publisher sees problems, leaves, restarts and silence', async (t) => {
  const { swarm, publisher, followers } = await classroom(t, 3);
  const changes: string[] = [];
  publisher.versions.onMachines((changed) => changes.push(changed));
  followers[0].following.report({ number: 1, state: 'failed', problem: 'the disk is full\u001b[2J' });
  followers[1].following.close();
  followers[2].traffic.isUnplugged = true;
  await swarm.pass(TRUE_WITHIN_MS);
  assert.deepEqual(listOf(publisher), ['pc-2 1 failed', 'pc-3 1 left, absent', 'pc-4 1 current, absent']);
  assert.equal(publisher.versions.machines(key)[0].problem, 'the disk is full\ufffd[2J');
  assert.deepEqual(new Set(changes), new Set([key]));
  await followers[1].stop();
  (await swarm.machine({ number: 3 })).follow(FIRST, [publisher]);
  await swarm.pass(1_000);
  assert.deepEqual(listOf(publisher), ['pc-2 1 failed', 'pc-3 1 current', 'pc-4 1 current, absent']);
});

test('the publisher soon knows who is away and who is back, also of followers that report through others', async (t) => {
  const { swarm, publisher, followers } = await classroom(t, 30);
  const away = () => publisher.versions.machines(key).flatMap(({ name, isPresent }) => (isPresent ? [] : [name]));
  const everAway = new Set<string>();
  publisher.versions.onMachines(() => {
    for (const name of away()) everAway.add(name);
  });
  await swarm.pass(2 * SILENCE_MS, 500);
  assert.deepEqual([...everAway], []);
  // The first ones pass on the reports of the others.
  const killed = followers[0];
  const unplugged = [followers[1], followers[2], followers[17], followers[29]];
  await killed.stop();
  for (const { traffic } of unplugged) traffic.isUnplugged = true;
  await swarm.pass(TRUE_WITHIN_MS);
  assert.deepEqual(away(), ['pc-2', 'pc-3', 'pc-4', 'pc-19', 'pc-31']);
  await swarm.pass(2 * SILENCE_MS, 500);
  for (const { traffic } of unplugged) traffic.isUnplugged = false;
  await swarm.pass(TRUE_WITHIN_MS);
  assert.deepEqual(away(), ['pc-2']);
});

test('a member that promises no beats is not expected to send any', async (t) => {
  const { swarm, followers } = await classroom(t, 1);
  const { member, say } = await stranger(swarm, followers[0]);
  await say(encodeVersion(FIRST));
  await swarm.pass(SILENCE_MS - 2_000, 500);
  assert.equal(member.hasHungUp, false);
});

test('a replayed, forged or foreign version changes nothing', async (t) => {
  const { swarm, publisher, followers } = await classroom(t, 2);
  publisher.publish(testVersion(5));
  const replaying = await stranger(swarm, followers[0]);
  await replaying.say(encodeVersion(testVersion(4)));
  assert.equal(replaying.member.hasHungUp, false, 'it may only be behind');
  const foreign = testVersion(6, { by: 'stranger' });
  for (const forged of [
    foreign,
    { ...foreign, key },
    { ...testVersion(5), number: 6 },
    { ...testVersion(6), ...testContent('other') },
  ]) {
    const { member, say } = await stranger(swarm, followers[0]);
    await say(encodeVersion(forged));
    assert.ok(member.hasHungUp);
  }
  for (const { received, problems, following } of followers)
    assert.deepEqual([received, problems, following.swarm.newest], [[5], [], testVersion(5)]);
});

test('two versions with one number are reported once to every follower, and the first one stays', async (t) => {
  const { swarm, publisher, followers } = await classroom(t, 5);
  const outdone: Version[] = [];
  publisher.publish(testVersion(2), (by) => outdone.push(by));
  const { say } = await stranger(swarm, followers[4]);
  for (const text of ['other', 'a third']) await say(encodeVersion(testVersion(2, testContent(text))));
  for (const { following, problems } of followers) {
    assert.deepEqual([following.swarm.newest, problems.length], [testVersion(2), 1]);
    assert.match(problems[0], /two different versions with the number 2/);
  }
  assert.deepEqual(outdone[0], testVersion(2, testContent('other')));
});

test('invented machines do not grow the list beyond its limit', async (t) => {
  const { swarm, publisher } = await classroom(t, 0);
  const { member, say } = await stranger(swarm, publisher);
  await say(encodeVersion(FIRST));
  for (let sent = 0; sent < 1.5 * MAX_LISTED_MACHINES; await swarm.pass(100)) {
    const reports = Array.from({ length: MAX_REPORTS_IN_MESSAGE }, () => {
      const id = String(sent++).padStart(16, '0');
      return { machine: id, run: id, serial: 1, name: id, number: 1, state: 'current' as const, hops: 0 };
    });
    member.send({ reports });
  }
  assert.equal(listOf(publisher).length, MAX_LISTED_MACHINES);
});

test('a private version is neither offered nor followed', async (t) => {
  const swarm = new TestSwarm(t);
  const machine = await swarm.machine();
  const version = testVersion(1, { isPrivate: true });
  machine.publish(version);
  const { member, say } = await stranger(swarm, machine, version);
  await say(encodeVersion(version));
  assert.deepEqual([member.hasHungUp, machine.traffic.sentBytes], [true, 0]);
  assert.throws(() => machine.follow(version, []), /private content cannot be followed/);
});

test('newest answers soon from the publisher, later from followers alone, and not at all from nobody', async (t) => {
  const { swarm, publisher, followers } = await classroom(t, 1);
  publisher.publish(testVersion(3));
  const ask = async ({ endpoint }: TestMember, ms: number) => {
    const machine = await swarm.machine();
    const newest = machine.versions.newest(FIRST, { peers: [endpoint] });
    await swarm.pass(ms);
    return await newest.finally(machine.stop);
  };
  assert.deepEqual(await ask(publisher, SETTLE_MS), {
    version: testVersion(3),
    peers: [publisher.endpoint, followers[0].endpoint],
  });
  await publisher.stop();
  await swarm.pass(1_000);
  assert.deepEqual(await ask(followers[0], NEWEST_WITHIN_MS), {
    version: testVersion(3),
    peers: [followers[0].endpoint],
  });
  assert.equal(await ask(publisher, NEWEST_WITHIN_MS), undefined);
});
