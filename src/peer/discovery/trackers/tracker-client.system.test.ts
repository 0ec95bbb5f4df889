import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { describe, test } from 'node:test';
import { startSwarmkeeper } from '../../../../test/harness/start-swarmkeeper.ts';
import { TrackerApi } from '../../../../test/harness/tracker-api.ts';
import { encode } from '../../../bittorrent/bencode.ts';
import { EVENT_COMPLETED, EVENT_STARTED, EVENT_STOPPED } from '../../../bittorrent/bep15.ts';
import { parseMetainfo } from '../../../bittorrent/metainfo.ts';
import { SYSTEM_RANDOM } from '../../../runtime/random-source.ts';
import { Scope } from '../../../runtime/scope.ts';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import { AnnouncingEverywhere } from '../announce-everywhere.ts';
import type { Announcing } from '../announcement.ts';
import { SYSTEM_NETWORK } from '../network/machine-network.ts';
import { announceTo } from '../testing/announce-to.ts';
import { HurriedClock } from '../testing/hurried-clock.ts';
import { AnnouncedTestContent, COMPLETE } from '../testing/test-content.ts';
import { TestUdpTracker } from './testing/test-udp-tracker.ts';
import { TrackerClient, type TrackerClientOptions } from './tracker-client.ts';

/** Loopback loses no datagrams, but replies may be late on a busy machine. */
const QUICK: TrackerClientOptions = { udpRetries: { waitMs: 500, copies: 6 } };
/** For tests in which every tracker replies, so that none is asked twice. */
const PATIENT: TrackerClientOptions = { udpRetries: { waitMs: 15_000, copies: 9 } };
/** A stall must not keep a client from taking leave. */
const STOP_WITHIN_MS = 20_000;

describe('against a swarmkeeper instance', () => {
  test('finds peers of both address families of a host name, over UDP and HTTP', async () => {
    await using tracker = await startSwarmkeeper({ args: ['--host', '127.0.0.1', '--host', '::1'] });
    for (const protocol of ['udp', 'http']) {
      const lookUp = async () => [
        { address: '127.0.0.1', family: 4 },
        { address: '::1', family: 6 },
      ];
      await using client = open({ machine: { ...SYSTEM_NETWORK, lookUp } });
      const tiers = [[`${protocol}://tracker.test:${tracker.clientPort}/announce`]];
      const seeder = new AnnouncedTestContent(201, { current: COMPLETE });
      const announcing = announceTo(client, seeder, tiers, seeder);
      const known = async () => {
        const { peers = [] } = (await new TrackerApi(tracker).content(seeder.infoHash)) ?? {};
        return peers.map(({ host, port }) => `${port} at ${host}`).toSorted();
      };
      await waitFor('both answers', () => seeder.answers.length === 2);
      assert.deepEqual(await known(), ['201 at 127.0.0.1', '201 at ::1']);
      const leecher = new AnnouncedTestContent(202, { infoHash: seeder.infoHash });
      announceTo(client, leecher, tiers, leecher);
      await waitFor('both answers', () => leecher.answers.length === 2);
      const heard = leecher.answers.flatMap(({ peers }) => peers.filter(({ port }) => port === 201));
      // Each HTTP reply has both families.
      const hosts = protocol === 'http' ? ['127.0.0.1', '127.0.0.1', '::1', '::1'] : ['127.0.0.1', '::1'];
      assert.deepEqual(heard.map(({ host }) => host).toSorted(), hosts, protocol);
      assert.equal(await announcing.stop(STOP_WITHIN_MS), true);
      assert.deepEqual(await known(), ['202 at 127.0.0.1', '202 at ::1']);
    }
  });

  test('finds peers through its IPv6 address as the tracker of a torrent file', async () => {
    await using tracker = await startSwarmkeeper({ args: ['--host', '::1'] });
    await using client = open();
    const info = { length: 1, name: 'a', 'piece length': 16_384, pieces: new Uint8Array(20), private: 1 };
    const announce = `udp://[::1]:${tracker.clientPort}`;
    const sha1 = (bytes: Uint8Array) => createHash('sha1').update(bytes).digest();
    const metainfo = parseMetainfo(encode({ announce, info }), sha1);
    const { infoHash, isPrivate } = metainfo.info;
    const seeder = new AnnouncedTestContent(203, { infoHash, isPrivate, current: COMPLETE });
    const leecher = new AnnouncedTestContent(204, { infoHash, isPrivate });
    announceTo(client, seeder, metainfo.trackers, seeder);
    await waitFor('the reply to the seeder', () => seeder.answers.length > 0);
    announceTo(client, leecher, [[`http://[::1]:${tracker.clientPort}/announce`]], leecher);
    await waitFor('the leecher to hear of it', () => leecher.answers.length > 0);
    assert.deepEqual(leecher.answers[0].peers, [{ host: '::1', port: 203 }]);
  });
});

describe('tiers (BEP 12)', () => {
  test('reports that all trackers failed, and retries when one of them allows it', async () => {
    await using trackers = await openTrackers(2);
    for (const { url } of trackers.all) assert.match(url, /^udp/);
    trackers.all[0].manner = () => 'silence';
    trackers.all[1].manner = ({ kind }) => (kind === 'connect' ? 'reply' : { error: 'no' });
    await using client = open({ udpRetries: { waitMs: 50, copies: 2 } });
    const content = new AnnouncedTestContent(302);
    const announcing = announceTo(client, content, [trackers.all.map(({ url }) => url)], content);
    await waitFor('the failure', () => content.failures.length === 1);
    assert.equal(content.failures[0].code, 'NO_TRACKER');
    assert.match(content.failures[0].message, /none of 2 trackers answered; one of them: .*no/);
    const { state, nextInMs } = announcing.status;
    assert.equal(state, 'waiting');
    assert.ok(nextInMs > 0 && nextInMs < 17_000, `${nextInMs}`);
    for (const tracker of trackers.all) tracker.manner = () => 'reply';
    client.clock.aheadMs = 60_000;
    announcing.changed();
    await waitFor('an answer', () => content.answers.length > 0);
  });

  test('asks every tier, and skips duplicates and unsupported trackers', async () => {
    await using trackers = await openTrackers(3);
    await using client = open(PATIENT);
    const content = new AnnouncedTestContent(303);
    const tiers = trackers.all.map(({ url }) => [url]);
    const announcing = announceTo(client, content, [...tiers, ['wss://x.invalid'], tiers[0]], content);
    await waitFor('all to be asked', () => content.answers.length === 3);
    assert.equal(await announcing.stop(STOP_WITHIN_MS), true);
    for (const tracker of trackers.all) {
      // `stopped` is repeated after half a second without a reply.
      assert.deepEqual([...new Set(tracker.announces.map(({ event }) => event))], [2, 3]);
    }
  });

  test('announces many contents over one socket, and sends stopped for each when the client closes', async () => {
    await using trackers = await openTrackers(2);
    await using client = open();
    const contents = Array.from({ length: 300 }, (_, i) => new AnnouncedTestContent(1_000 + i));
    const tiers = trackers.all.map(({ url }) => [url]);
    for (const content of contents) announceTo(client, content, tiers, content);
    await waitFor('all answers', () => contents.every(({ answers }) => answers.length === 2));
    await client.close(STOP_WITHIN_MS);
    for (const { announces, heard } of trackers.all) {
      assert.equal(new Set(heard.map(({ from }) => from.port)).size, 1);
      const stopped = announces.filter(({ event }) => event === 3).map(({ sha1 }) => sha1);
      assert.equal(new Set(stopped).size, 300);
    }
  });

  test('stops in time if a tracker died, and still notifies the others', async () => {
    await using trackers = await openTrackers(2);
    const [dying, living] = trackers.all;
    await using client = open(PATIENT);
    const content = new AnnouncedTestContent(304);
    const tiers = trackers.all.map(({ url }) => [url]);
    const announcing = announceTo(client, content, tiers, content);
    await waitFor('both answers', () => content.answers.length === 2);
    dying.manner = () => 'silence';
    assert.equal(await announcing.stop(700), false);
    for (const tracker of [living, dying]) {
      await waitFor('it to be told', () => tracker.announces.some(({ event }) => event === 3));
    }
  });

  test('sends stopped in time to a tracker that does not acknowledge completed', async () => {
    await using tracker = await TestUdpTracker.open();
    tracker.manner = ({ event }) => (event === EVENT_COMPLETED ? 'silence' : 'reply');
    await using client = open(PATIENT);
    const content = new AnnouncedTestContent(306);
    const announcing = announceTo(client, content, [[tracker.url]], content);
    await waitFor('the answer', () => content.answers.length > 0);
    content.current = COMPLETE;
    await announcing.stop(1_500);
    await waitFor('it to be told', () => tracker.announces.some(({ event }) => event === EVENT_STOPPED));
    const events = new Set(tracker.announces.map(({ event }) => event));
    assert.deepEqual([...events], [EVENT_STARTED, EVENT_COMPLETED, EVENT_STOPPED]);
  });

  test('reports a content without trackers', async () => {
    await using client = open();
    const content = new AnnouncedTestContent(305);
    const announcing = announceTo(client, content, [[], ['not a tracker']], content);
    assert.equal(announcing.status.failure?.code, 'NO_TRACKER');
    assert.equal(await announcing.stop(), true);
  });
});

describe('a content announced everywhere', () => {
  test('goes to the cluster and its trackers, unless it is private', async () => {
    await using trackers = await openTrackers(1);
    await using client = open();
    const cluster = new FakeCluster();
    const askable = { cluster, trackers: client, tiers: [[trackers.all[0].url]] };
    const open1 = new AnnouncedTestContent(401);
    const secret = new AnnouncedTestContent(402, { isPrivate: true });
    new AnnouncingEverywhere(open1, askable, open1);
    new AnnouncingEverywhere(secret, askable, secret);
    await waitFor('both answers', () => open1.answers.length > 0 && secret.answers.length > 0);
    assert.deepEqual(cluster.said, ['announce 401']);
  });

  test('leaves the cluster if it turns out to be private', () => {
    const cluster = new FakeCluster();
    const content = new AnnouncedTestContent(403);
    const announcing = new AnnouncingEverywhere(content, { cluster }, content);
    announcing.changed();
    content.isPrivate = true;
    announcing.changed();
    announcing.morePeers();
    announcing.changed();
    assert.deepEqual(cluster.said, ['announce 403', 'changed', 'stop']);
  });
});

class FakeCluster {
  readonly said: string[] = [];

  announce({ port }: AnnouncedTestContent): Announcing {
    this.said.push(`announce ${port}`);
    return {
      changed: () => this.said.push('changed'),
      morePeers: () => this.said.push('morePeers'),
      meetLeechers: () => this.said.push('meetLeechers') > 0,
      stop: async () => {
        this.said.push('stop');
        return true;
      },
    };
  }
}

function open(options: TrackerClientOptions = {}) {
  const clock = new HurriedClock();
  const scope = Scope.root({ clock, random: { ...SYSTEM_RANDOM, next: () => 0.999 } });
  const client = new TrackerClient({ scope, ...QUICK, ...options });
  return Object.assign(client, { clock, [Symbol.asyncDispose]: () => client.close(200) });
}

async function openTrackers(count: number) {
  const all = await Promise.all(Array.from({ length: count }, () => TestUdpTracker.open()));
  return {
    all,
    [Symbol.asyncDispose]: async () => {
      await Promise.all(all.map((tracker) => tracker[Symbol.asyncDispose]()));
    },
  };
}
