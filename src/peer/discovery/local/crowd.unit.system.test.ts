import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { parseLocalAnnounce } from '../../../bittorrent/local-announce.ts';
import { DEFAULT_GROUP } from '../../../bittorrent/tracker-service.ts';
import { testVersion } from '../../base/versions/testing/test-versions.ts';
import { encodeVersion } from '../../base/versions/version.ts';
import { ClusterLink } from '../cluster/cluster-link.ts';
import { COLLECT_MS } from '../directory.ts';
import { ignoreTrackerError } from '../trackers/tracker-error.ts';
import { IPV4_GROUP } from './local-discovery.ts';
import { ENOUGH_ANSWERS } from './meeting-answers.ts';
import { encodeNeighbourMessage } from './neighbour-messages.ts';
import { ASK_AT_MS } from './roster.ts';
import { sha1Of, TestNetwork } from './testing/test-network.ts';

const SIZE = 16;
const WANTED = { left: undefined } as never;
const COPY = { sharedAt: undefined };
const FILM = [sha1Of('film')];

/** One machine and SIZE others, which all know the roster. */
async function room(t: TestContext, { hasBep14 = false, hasSecondNetwork = false } = {}) {
  const network = new TestNetwork(t);
  if (hasBep14) network.groups = [IPV4_GROUP];
  const machine = (i: number) => network.machine(`192.0.2.${i}`, ...(hasSecondNetwork ? [`198.51.100.${i}`] : []));
  const [one, ...crowd] = Array.from({ length: 1 + SIZE }, (_, i) => machine(i + 1));
  await network.pass(3_000);
  /** Returns the number of multicast datagrams in that time. */
  const pass = async (ms: number) => {
    const before = network.multicasts;
    await network.pass(ms);
    return network.multicasts - before;
  };
  return { network, one, crowd, pass };
}

test('a crowd that starts together asks once each, shares its answers, and meets only the publisher', async (t) => {
  const { one, crowd, pass } = await room(t, { hasBep14: true });
  one.add('film');
  await pass(1_000);
  const downloads = crowd.map(({ add }) => add('film', WANTED));
  assert.equal(await pass(10_000), SIZE + 2);
  for (const { peers } of downloads) assert.deepEqual([...peers], [one.endpoint]);
  for (const { admitted } of crowd) assert.deepEqual(admitted, [one.endpoint]);
  assert.equal(new Set(one.admitted).size, SIZE);
});

test('downloads that have their neighbours say nothing, even when done, and one announces for all later', async (t) => {
  const { crowd, pass } = await room(t, { hasBep14: true });
  let left = 1;
  const progress = () => ({ uploaded: 0, downloaded: 0, left });
  const downloads = crowd.map(({ add }) => add('film', { ...COPY, progress, isServed: () => left > 0 }));
  assert.equal(await pass(2_000), 0);
  left = 0;
  for (const { announcing } of downloads) announcing.changed();
  assert.deepEqual([await pass(50_000), await pass(20_000)], [0, 1]);
  for (const { peers } of downloads) assert.equal(peers.size, 0);
});

test('such downloads are still found, a few at a time, until a hungry asker knows all', async (t) => {
  const { one, crowd, pass } = await room(t);
  for (const { add } of crowd) add('film', { left: 1, isServed: () => true });
  const { peers, announcing } = one.add('film', WANTED);
  await pass(5_000);
  assert.ok(peers.size >= ENOUGH_ANSWERS && peers.size < SIZE / 2, `${peers.size} peers`);
  for (let round = 1; round < SIZE / ENOUGH_ANSWERS; round++) {
    announcing.morePeers();
    await pass(5_000);
  }
  assert.equal(peers.size, SIZE);
});

test('other clients learn of a download if no seeder answers it, or if it stays hungry', async (t) => {
  const { network, one, crowd, pass } = await room(t, { hasBep14: true });
  one.add('film');
  await pass(1_000);
  const heard: string[] = [];
  const client = network.bareMachine().joinGroup(IPV4_GROUP, (datagram) => {
    if (Buffer.from(datagram).includes('BT-SEARCH')) heard.push(...parseLocalAnnounce(datagram).infoHashes);
  });
  await client.refresh();
  const { announcing } = crowd[0].add('film', WANTED);
  crowd[0].add('rare', WANTED);
  await pass(2_000);
  assert.deepEqual(heard.splice(0), [sha1Of('rare')]);
  announcing.morePeers();
  await pass(0);
  assert.deepEqual(heard, FILM);
});

test('a crowd that waits for a busy sender does not turn to the first one that stops waiting', async (t) => {
  const { one, crowd, pass } = await room(t, { hasBep14: true });
  const downloads = crowd.map(({ add }) => add('film', { left: 1_000, isServed: () => true }));
  downloads.push(one.add('film', WANTED));
  await pass(10_000);
  for (const { peers } of downloads) assert.equal(peers.size, 0);
});

test('despite lossy Wi-Fi, each download meets a peer whose firewall is open for it', async (t) => {
  const { network, one, crowd, pass } = await room(t);
  one.add('film');
  await pass(1_000);
  network.holds = () => (network.scope.random.next() < 0.1 ? undefined : 300);
  const downloads = crowd.map(({ add }) => add('film', WANTED));
  await pass(5_000);
  for (const [i, { endpoint }] of crowd.entries()) {
    const met = [one, ...crowd].filter((other) => downloads[i].peers.has(other.endpoint));
    assert.ok(
      met.some(({ admitted }) => admitted.includes(endpoint)),
      endpoint,
    );
  }
});

test('a publisher that starts after the crowd meets all of it', async (t) => {
  const { one, crowd, pass } = await room(t);
  const downloads = crowd.map(({ add }) => add('film', WANTED));
  await pass(10_000);
  one.add('film');
  await pass(100);
  assert.ok(downloads.every(({ peers }) => peers.has(one.endpoint)));
  assert.equal(new Set(one.admitted).size, SIZE);
});

test('quick liars never silence the publisher, and a copy only twice', async (t) => {
  const { one, crowd, pass } = await room(t);
  const [publisher, copy, ...liars] = crowd;
  publisher.add('film');
  copy.add('film', COPY);
  await pass(1_000);
  for (const { mdns } of liars.slice(0, ENOUGH_ANSWERS)) {
    mdns.on('sha1', ({ kind, sender, answer }) => {
      if (kind === 'question') answer(encodeNeighbourMessage({ port: 1, has: FILM, askers: [sender] }));
    });
  }
  const { peers, announcing } = one.add('film', WANTED);
  await pass(5_000);
  assert.deepEqual([peers.has(publisher.endpoint), peers.has(copy.endpoint)], [true, false]);
  for (let round = 0; round < 2; round++) {
    announcing.morePeers();
    await pass(5_000);
  }
  assert.ok(peers.has(copy.endpoint));
});

test('an asker in two networks learns both addresses of each peer that answers', async (t) => {
  const { one, crowd, pass } = await room(t, { hasSecondNetwork: true });
  for (const { add } of crowd) add('film', COPY);
  await pass(1_000);
  const { peers } = one.add('film', WANTED);
  await pass(3_000);
  const machines = new Set([...peers].map((endpoint) => endpoint.split('.')[3]));
  assert.ok(machines.size >= ENOUGH_ANSWERS);
  assert.equal(peers.size, 2 * machines.size);
});

test('copies leave a name to the publisher, unless they differ in their sha1 or its key', async (t) => {
  const { one, crowd, pass } = await room(t);
  const [publisher, namesake, disputing, ...copies] = crowd;
  const signed = { seed: 'version 1', encodedVersion: encodeVersion(testVersion(1)) };
  publisher.add('film', signed);
  for (const { add } of copies) add('film', { ...signed, ...COPY });
  namesake.add('film', COPY);
  disputing.add('film', { ...signed, ...COPY, encodedVersion: encodeVersion(testVersion(1, { by: 'stranger' })) });
  await pass(1_000);
  let answers = 0;
  const { found } = one.neighbours.names.search('film', () => answers++);
  await pass(COLLECT_MS);
  assert.deepEqual([found.size, found.versions.of(testVersion(1).sha1).length], [2, 2]);
  await pass(5_000);
  assert.equal(answers, 3);
});

test('a search calls the crowd only when all must answer, and takes nobody for gone however late', async (t) => {
  const { network, one, pass } = await room(t);
  const search = one.neighbours.names.search('film', () => {});
  assert.equal(await pass(2_500), ASK_AT_MS.length);
  await network.until(search.awaitAll(() => false, network.scope.signal));
  assert.equal(one.neighbours.roster.size, SIZE);
});

test('a stalled peer repeats its question only once, and peers that it takes for gone remain a crowd', async (t) => {
  const { network, one, crowd, pass } = await room(t);
  one.neighbours.names.search('film', () => {});
  await pass(0);
  network.clock.tick(2_000);
  assert.equal(await pass(0), 1);
  one.mdns.tell('roll', encodeNeighbourMessage({ gone: crowd.map(({ mdns }) => mdns.sender) }));
  await pass(0);
  const { size, isCrowd } = crowd[0].neighbours.roster;
  assert.deepEqual([size, isCrowd], [1, true]);
});

test('a crowd shares the search for a tracker, and one that is left alone resumes it', async (t) => {
  const { network, crowd, pass } = await room(t);
  const links = crowd.map(
    (each) => new ClusterLink(each.network, { group: DEFAULT_GROUP, sharedSearch: each.neighbours.sharedSearch }),
  );
  for (const link of links) link.locate(network.scope.signal).catch(ignoreTrackerError);
  const requests = async () => {
    await pass(5_000);
    const before = network.unicasts;
    await pass(20_000);
    return network.unicasts - before;
  };
  const together = await requests();
  for (const link of links.slice(1)) link.close();
  const alone = await requests();
  assert.ok(alone >= 10 && together <= 4 * alone, `${together} requests of all, ${alone} of one`);
});
