import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { after, before, describe, test } from 'node:test';
import { startCluster, type TestCluster } from '../../../test/harness/start-cluster.ts';
import { type SwarmkeeperInstance, startSwarmkeeper } from '../../../test/harness/start-swarmkeeper.ts';
import { testNetwork } from '../../../test/harness/test-network.ts';
import { TrackerApi } from '../../../test/harness/tracker-api.ts';
import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import { Scope } from '../../runtime/scope.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { PAGE } from './cluster/cluster-api.ts';
import { ClusterLink } from './cluster/cluster-link.ts';
import { type FoundContent, findContent } from './cluster/find-content.ts';
import { Network } from './network/network.ts';
import { PeerInfoRequester, type RequesterOptions } from './peer-info-requester.ts';
import { HurriedClock } from './testing/hurried-clock.ts';
import { AnnouncedTestContent, COMPLETE } from './testing/test-content.ts';
import { TrackerError } from './trackers/tracker-error.ts';

const LOOPBACK = '127.0.0.1';

describe('a requester in a cluster of three', { concurrency: 1 }, () => {
  let started: TestCluster | undefined;
  const cluster = () => started!;
  before(async () => {
    started = await startCluster();
  });
  after(async () => {
    await started?.[Symbol.asyncDispose]();
  });

  test('finds the master by multicast, and lets peers find each other', async () => {
    await using a = await open(cluster());
    await using b = await open(cluster());
    const seeder = new AnnouncedTestContent(1001, { current: COMPLETE, name: 'two peers', size: 7 });
    const leecher = new AnnouncedTestContent(1002, { infoHash: seeder.infoHash });
    a.requester.announce(seeder, seeder);
    await waitFor('the seeder to be told', () => seeder.answers.length > 0);
    b.requester.announce(leecher, leecher);
    await waitFor('the leecher to hear of the seeder', () => leecher.ports.has(1001));
    const master = { host: LOOPBACK, port: (await cluster().master()).clientPort };
    assert.deepEqual(await a.requester.locate(), master);
    assert.deepEqual(leecher.answers.at(-1)?.source, { kind: 'cluster', tracker: master });
    const content = await new TrackerApi(await cluster().master()).content(seeder.infoHash);
    assert.deepEqual([content?.name, content?.size, content?.seeders, content?.leechers], ['two peers', 7, 1, 1]);
  });

  test('tells the first peer about one that arrives a moment later', async () => {
    await using a = await open(cluster());
    const leecher = new AnnouncedTestContent(1003);
    a.requester.announce(leecher, leecher);
    await waitFor('the first answer', () => leecher.answers.length > 0);
    const seeder = new AnnouncedTestContent(1004, { infoHash: leecher.infoHash, current: COMPLETE });
    a.requester.announce(seeder, seeder);
    await waitFor('the leecher to hear of the seeder', () => leecher.ports.has(1004));
  });

  test('counts a completed download once, and removes a peer that stops', async () => {
    await using a = await open(cluster());
    const content = new AnnouncedTestContent(1005);
    const announcing = a.requester.announce(content, content);
    const known = async () => new TrackerApi(await cluster().master()).content(content.infoHash);
    await waitFor('the leecher', async () => (await known())?.leechers === 1);
    content.current = COMPLETE;
    announcing.changed();
    await waitFor('the seeder', async () => (await known())?.seeders === 1);
    announcing.changed();
    assert.equal(await announcing.stop(20_000), true);
    const left = await known();
    assert.deepEqual([left?.seeders, left?.leechers, left?.completed, left?.peers], [0, 0, 1, []]);
    assert.equal(announcing.status.state, 'stopped');
  });

  test('counts a download that completes before its first announce', async () => {
    await using a = await open(cluster());
    const content = new AnnouncedTestContent(1006);
    const announcing = a.requester.announce(content, content);
    content.current = COMPLETE;
    announcing.changed();
    const api = new TrackerApi(await cluster().master());
    await waitFor('the download to count', async () => (await api.content(content.infoHash))?.completed === 1);
    await announcing.stop();
  });

  test('does not announce a private content', async () => {
    await using a = await open(cluster());
    const content = new AnnouncedTestContent(1008, { isPrivate: true });
    assert.throws(() => a.requester.announce(content, content), { code: 'PRIVATE' });
  });

  test('lists contents page by page, and finds one by its exact name', async () => {
    await using a = await open(cluster());
    const unique = randomBytes(6).toString('hex');
    const names = [`${unique} film.mkv`, `${unique} film.mkv.nfo`, `${unique} Música 🎬`, 'x'.repeat(300)];
    const contents = names.map((name, i) => new AnnouncedTestContent(1100 + i, { name, size: i, current: COMPLETE }));
    for (const content of contents) a.requester.announce(content, content);
    await waitFor('all answers', () => contents.every(({ answers }) => answers.length > 0));
    const sha1 = (i: number) => formatInfoHash(contents[i].infoHash);
    assert.equal((await a.find(names[0])).sha1, sha1(0));
    assert.equal((await a.find(`${unique} film.mkv.nfo`)).sha1, sha1(1));
    assert.equal((await a.find(`${unique} Mu\u0301sica 🎬`)).sha1, sha1(2));
    assert.equal((await a.find('x'.repeat(255))).size, 3);
    assert.deepEqual(await a.requester.named(`${unique} film`), []);
    await assert.rejects(a.find(`${unique} book`), { code: 'NO_SUCH_CONTENT' });

    const listed = (await a.requester.search({ limit: PAGE })).contents.map((each) => each.sha1);
    assert.deepEqual(listed, listed.toSorted());
    for (let i = 0; i < names.length; i++) assert.ok(listed.includes(sha1(i)));
  });

  test('ignores replies from strangers and replies without a request', async () => {
    await using a = await open(cluster());
    const { group } = cluster();
    // A stranger in the group answers every connect with another transaction ID, and announces with a huge interval.
    const stranger = createSocket({ type: 'udp4', reuseAddr: true });
    stranger.bind(group.port, group.host);
    await once(stranger, 'listening');
    stranger.addMembership(group.host, LOOPBACK);
    let heard = 0;
    stranger.on('message', (datagram, from) => {
      heard++;
      const reply = Buffer.alloc(16);
      datagram.copy(reply, 4, 12, 16);
      reply[7] ^= 1;
      stranger.send(reply, from.port, from.address);
      stranger.send(Buffer.from('d8:intervali1ee'), from.port, from.address);
    });
    try {
      const content = new AnnouncedTestContent(1010);
      a.requester.announce(content, content);
      await waitFor('the answer', () => content.answers.length > 0);
      assert.ok(heard > 0);
      assert.equal((await a.requester.locate()).port, (await cluster().master()).clientPort);
    } finally {
      stranger.close();
    }
  });

  // This must be the last test, because it kills an instance.
  test('loses none of hundreds of announces if the master fails meanwhile, and finds names at the next master', async () => {
    await using idle = await open(cluster());
    const named = new AnnouncedTestContent(2004, { name: 'still there', current: COMPLETE });
    idle.requester.announce(named, named);
    await waitFor('the answer', () => named.answers.length > 0);
    await using a = await open(cluster());
    const contents = Array.from({ length: 500 }, (_, i) => new AnnouncedTestContent(2100 + i, { current: COMPLETE }));
    for (const content of contents) a.requester.announce(content, content);
    const answered = () => contents.filter(({ answers }) => answers.length > 0).length;
    await waitFor('some answers', () => answered() > 50);
    const old = await cluster().master();
    await old.stop('SIGKILL');
    assert.equal((await idle.find('still there')).sha1, formatInfoHash(named.infoHash));
    await waitFor('all answers', () => answered() === contents.length);
    const seeded = new Set<string>();
    const api = new TrackerApi(await cluster().master());
    for (const { sha1, seeders } of await api.contents()) if (seeders === 1) seeded.add(sha1);
    for (const { infoHash } of contents) assert.ok(seeded.has(formatInfoHash(infoHash)));
  });
});

describe('a requester whose master fails', () => {
  let cluster: TestCluster;
  before(async () => {
    cluster = await startCluster({ args: ['--interval', '1'] });
  });
  after(() => cluster?.[Symbol.asyncDispose]());

  test('switches to the next master without losing an announce', async () => {
    await heal(cluster);
    await using a = await open(cluster);
    const first = new AnnouncedTestContent(2001, { name: 'before', current: COMPLETE });
    const loading = new AnnouncedTestContent(2002);
    a.requester.announce(first, first);
    const announcing = a.requester.announce(loading, loading);
    await waitFor('both to be told', () => first.answers.length > 0 && loading.answers.length > 0);
    const old = await cluster.master();
    await old.stop('SIGKILL');

    // While there is no master: a new content, a completed one and a regular announce.
    const later = new AnnouncedTestContent(2003, { infoHash: first.infoHash });
    a.requester.announce(later, later);
    loading.current = COMPLETE;
    announcing.changed();
    await waitFor('the new one to hear of the old one', () => later.ports.has(2001));
    const counted = async () => (await new TrackerApi(await cluster.master()).content(loading.infoHash))?.completed;
    await waitFor('the download to count', async () => (await counted()) === 1);
    assert.equal((await a.requester.locate()).port, (await cluster.master()).clientPort);
    const before = first.answers.length;
    await waitFor('the regular announces to continue', () => first.answers.length > before);
    assert.deepEqual(
      [first, loading, later].flatMap(({ failures }) => failures),
      [],
    );

    // Stop a content during the next failover.
    await heal(cluster);
    await (await cluster.master()).stop('SIGKILL');
    assert.equal(await announcing.stop(20_000), true);
    const left = await new TrackerApi(await cluster.master()).content(loading.infoHash);
    assert.deepEqual([left?.peers, left?.completed], [[], 1]);
  });

  test('uses the other instances if the one given by address fails', async (t) => {
    const learn = t.mock.method(ClusterLink.prototype, 'learn');
    await heal(cluster);
    const [slave] = await cluster.slaves();
    await using a = await open(cluster, { instances: [{ host: 'localhost', port: slave.clientPort }] });
    const content = new AnnouncedTestContent(2005);
    a.requester.announce(content, content);
    await waitFor('an answer', () => content.answers.length > 0);
    assert.equal(a.requester.tracker?.port, slave.clientPort);
    await waitFor('it to learn about the others in the background', () => learn.mock.callCount() > 0);
    await slave.stop('SIGKILL');
    const before = content.answers.length;
    await waitFor('the announces to continue', () => content.answers.length > before + 1);
    assert.notEqual(a.requester.tracker?.port, slave.clientPort);
    assert.deepEqual(content.failures, []);
  });
});

describe('a requester with one tracker', () => {
  test('announces more contents than fit on one page, and lists all of them', async () => {
    await using tracker = await startSwarmkeeper();
    await using a = await open(tracker);
    const contents = Array.from(
      { length: PAGE + 1 },
      (_, i) => new AnnouncedTestContent(1009, { name: `many ${i}`, current: COMPLETE }),
    );
    for (const content of contents) a.requester.announce(content, content);
    await waitFor('all answers', () => contents.every(({ answers }) => answers.length > 0));
    assert.deepEqual(
      contents.flatMap(({ failures }) => failures),
      [],
    );
    const pages: number[] = [];
    const listed = new Set<string>();
    for (let after: string | null | undefined; after !== null;) {
      const { contents: page, next } = await a.requester.search({ limit: PAGE, after });
      after = next;
      pages.push(page.length);
      for (const { sha1 } of page) listed.add(sha1);
    }
    assert.ok(pages.length > 1, `pages of ${pages}`);
    for (const { infoHash } of contents) assert.ok(listed.has(formatInfoHash(infoHash)));
    assert.equal((await a.find('many 1')).sha1, formatInfoHash(contents[1].infoHash));
    await assert.rejects(a.find('many'), { code: 'NO_SUCH_CONTENT' });
  });

  test('announces at the interval that the tracker sets, never earlier', async () => {
    await using tracker = await startSwarmkeeper({ args: ['--interval', '1'] });
    const content = new AnnouncedTestContent(3001, { current: COMPLETE });
    // The first announce waits for the disk. If that takes a second, it counts as an outage, after which everything is
    // announced again.
    await using first = await open(tracker);
    first.requester.announce(content, content);
    await waitFor('the tracker to know the content', () => content.answers.length > 0);
    await using a = await open(tracker);
    const at: number[] = [];
    a.requester.announce(content, { peers: () => at.push(performance.now()) });
    await waitFor('three answers', () => at.length >= 3);
    for (let i = 1; i < 3; i++) assert.ok(at[i] - at[i - 1] > 900, `${at[i] - at[i - 1]} ms after the one before`);
  });

  test('renews a connection ID that is older than a minute or unknown to the tracker', async () => {
    const network = testNetwork();
    const args = ['--interval', '1'];
    await using tracker = await startSwarmkeeper({ args, network });
    await using a = await open(tracker);
    const content = new AnnouncedTestContent(3002, { current: COMPLETE });
    const announcing = a.requester.announce(content, content);
    await waitFor('an answer', () => content.answers.length > 0);
    const connects = () => new TrackerApi(tracker).metric('udp_connects_total');
    const before = await connects();
    a.clock.aheadMs = 61_000;
    announcing.changed();
    await waitFor('a new connection ID', async () => (await connects()) > before);

    // Another cluster at the same address has another secret, so it rejects the connection ID.
    await tracker.stop();
    await using other = await startSwarmkeeper({ args: [...args, '--port', String(tracker.clientPort)], network });
    await waitFor('it to be told', async () => (await new TrackerApi(other).content(content.infoHash))?.seeders === 1);
  });

  test('gives up a search if there is no cluster, has nobody to take leave of, and announces once there is one', async () => {
    const network = testNetwork();
    await using a = await open({ network });
    await assert.rejects(a.requester.locate(200), { code: 'NO_TRACKER' });
    const unheard = new AnnouncedTestContent(3003);
    const announcing = a.requester.announce(unheard, unheard);
    assert.equal(await announcing.stop(200), true);
    const content = new AnnouncedTestContent(3004);
    a.requester.announce(content, content);
    const complete = new AnnouncedTestContent(3005, { current: COMPLETE });
    a.requester.announce(complete, complete);
    await using _ = await startSwarmkeeper({ network });
    await waitFor('the answers', () => content.answers.length > 0 && complete.answers.length > 0);
  });

  test("refuses an interface address that is not one of this machine's", async () => {
    const network = testNetwork();
    await assert.rejects(open({ network }, { interfaces: ['192.0.2.1'] }), { code: 'BAD_INTERFACE' });
    await assert.rejects(
      open({ network }, { instances: [{ host: `${'x'.repeat(64)}.invalid`, port: 1 }] }),
      (error: unknown) => error instanceof TrackerError && error.code === 'UNREACHABLE',
    );
  });

  test('passes on once that the tracker does not list it, until it does', async () => {
    await using tracker = await startSwarmkeeper({ args: ['--address-peers-per-content', '1'] });
    await using a = await open(tracker);
    const first = new AnnouncedTestContent(3006, { current: COMPLETE });
    const listed = a.requester.announce(first, first);
    await waitFor('the first answer', () => first.answers.length > 0);
    const warnings: string[] = [];
    let answers = 0;
    const second = new AnnouncedTestContent(3007, { infoHash: first.infoHash, current: COMPLETE });
    const announcing = a.requester.announce(second, { peers: () => answers++, warned: (text) => warnings.push(text) });
    const again = async () => {
      await waitFor('the answer', () => announcing.status.state === 'waiting');
      const before = answers;
      announcing.changed();
      await waitFor('the next answer', () => answers > before && announcing.status.state === 'waiting');
    };
    await again();
    assert.match(String(announcing.status.warning), /this peer is not listed/);
    assert.deepEqual([warnings, listed.status.warning], [[announcing.status.warning], undefined]);
    assert.equal(await listed.stop(20_000), true);
    await again();
    assert.equal(announcing.status.warning, undefined);
  });

  test('reports a content that the cluster does not accept, and announces it again later', async () => {
    await using tracker = await startSwarmkeeper();
    await new TrackerApi(tracker).setAdmissionMode('allow');
    await using a = await open(tracker);
    const content = new AnnouncedTestContent(3005);
    const announcing = a.requester.announce(content, content);
    await waitFor('the refusal', () => content.failures.length > 0);
    assert.equal(content.failures[0].code, 'REFUSED');
    const { state, nextInMs, failure } = announcing.status;
    assert.deepEqual([state, failure?.code], ['waiting', 'REFUSED']);
    assert.ok(nextInMs > 0);
    assert.equal(await announcing.stop(20_000), true);
  });
});

/** Restarts the instances that were killed, so that the cluster survives the next death. */
async function heal(cluster: TestCluster): Promise<void> {
  for (const [at, { process }] of cluster.instances.entries()) if (!process.running) await cluster.restart(at);
  await cluster.agree();
}

interface Opened extends AsyncDisposable {
  readonly clock: HurriedClock;
  readonly requester: PeerInfoRequester;
  find(name: string): Promise<FoundContent>;
}

/** Opens a requester on loopback, in the network of the cluster or instance. */
async function open(
  { network: { group } }: Pick<TestCluster | SwarmkeeperInstance, 'network'>,
  more: Partial<RequesterOptions> = {},
): Promise<Opened> {
  const clock = new HurriedClock();
  const options = { scope: Scope.root({ clock }), group, interfaces: [LOOPBACK], ...more };
  const requester = new PeerInfoRequester(new Network(options), options);
  await requester.open().catch(async (error) => {
    await requester.close();
    throw error;
  });
  const find = async (name: string) => findContent(await requester.named(name), name);
  return { clock, requester, find, [Symbol.asyncDispose]: () => requester.close(500) };
}
