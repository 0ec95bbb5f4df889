import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { announceTo } from '../testing/announce-to.ts';
import { AnnouncedTestContent, COMPLETE } from '../testing/test-content.ts';
import { MAX_IN_FLIGHT, MAX_PROBES } from './address-queue.ts';
import { INTERVAL_SECONDS, SimulatedTrackers } from './testing/simulated-trackers.ts';

const INTERVAL_MS = INTERVAL_SECONDS * 1_000;
const NEVER = null;

/**
 * A tracker in the given condition comes first, and a working one second. The numbers are the whole seconds until the
 * content has a peer, by HTTP and by UDP. `alone` has no second tracker, and states the result instead.
 */
// biome-ignore format: a table
const TABLE = {
  dead:     { tiers: [0, 0], tier: [0, 3], addresses: [0, 2], private: [0, 9],         alone: [/cannot be reached/, /did not answer/] },
  silent:   { tiers: [0, 0], tier: [3, 3], addresses: [2, 2], private: [30, 9],        alone: [/did not answer/, /did not answer/] },
  slow:     { tiers: [0, 0], tier: [3, 3], addresses: [2, 2], private: [7, 14],        alone: [/^1 peers$/, /^1 peers$/] },
  empty:    { tiers: [0, 0], tier: [NEVER, NEVER], addresses: [NEVER, NEVER], private: [NEVER, NEVER], alone: [/^0 peers$/, /^0 peers$/] },
  refusing: { tiers: [0, 0], tier: [0, 0], addresses: [0, 0], private: [0, 0],         alone: [/refused: no/, /refused: no/] },
};

/** Announces a new content. `foundAtMs` is when it got its first peer. */
function announce(network, tiers, more = {}) {
  const content = new AnnouncedTestContent(6881, more);
  const begunMs = network.clock.now();
  const result = { content, foundAtMs: NEVER, announcing: undefined };
  const peers = ({ length }) => {
    if (length > 0) result.foundAtMs ??= network.clock.now() - begunMs;
  };
  result.announcing = announceTo(network.client, content, tiers, { peers });
  return result;
}

async function secondsToPeer(network, tiers, more = {}) {
  const announced = announce(network, tiers, more);
  await network.clock.advance(60_000);
  return announced.foundAtMs === NEVER ? NEVER : Math.floor(announced.foundAtMs / 1_000);
}

const announcesOf = ({ heard }) => heard.filter(({ infoHash }) => infoHash !== undefined);

for (const [column, protocol] of ['http', 'udp'].entries()) {
  describe(`by ${protocol}`, () => {
    for (const [condition, row] of Object.entries(TABLE)) {
      test(`a tracker that is ${condition}`, async () => {
        const situations = {
          tiers: (network, bad, good) =>
            secondsToPeer(network, [[network.url(protocol, bad)], [network.url(protocol, good)]]),
          tier: (network, bad, good) =>
            secondsToPeer(network, [[network.url(protocol, bad), network.url(protocol, good)]]),
          addresses: (network, bad, good) => secondsToPeer(network, [[network.url(protocol, bad, good)]]),
          private: (network, bad, good) =>
            secondsToPeer(network, [[network.url(protocol, bad)], [network.url(protocol, good)]], { isPrivate: true }),
        };
        for (const [name, run] of Object.entries(situations)) {
          const network = new SimulatedTrackers();
          const seconds = await run(network, network.add(condition), network.add('working'));
          assert.equal(seconds, row[name][column], name);
        }
        const network = new SimulatedTrackers();
        const { announcing } = announce(network, [[network.url(protocol, network.add(condition))]]);
        await network.clock.advance(31_000);
        const [{ result }] = announcing.status.trackers;
        assert.match(result.failure ?? `${result.peers} peers`, row.alone[column]);
      });

      test(`150 contents of a tracker that is ${condition} do not delay another one`, async () => {
        const network = new SimulatedTrackers();
        const url = network.url(protocol, network.add(condition));
        for (let i = 0; i < 150; i++) announce(network, [[url]]);
        await network.clock.advance(1_000);
        assert.equal(network.lookUps, 1);
        assert.equal(await secondsToPeer(network, [[network.url(protocol, network.add('working'))]]), 0);
        assert.ok(network.mostConnections <= (condition === 'silent' ? MAX_PROBES + 1 : MAX_IN_FLIGHT + 1));
      });
    }

    test('all contents of a silent tracker fail together, and move on', async () => {
      const network = new SimulatedTrackers();
      const silent = network.add('silent');
      const working = network.add('working');
      const tiers = [[network.url(protocol, silent)], [network.url(protocol, working)]];
      const all = Array.from({ length: 150 }, () => announce(network, tiers, { isPrivate: true }));
      await network.clock.advance(31_000);
      assert.ok(all.every(({ foundAtMs }) => foundAtMs !== NEVER));
      assert.ok(silent.heard.length <= 3, `${silent.heard.length} requests`);
    });

    test('remembers the address that works for all contents, until it fails too', async () => {
      const network = new SimulatedTrackers();
      const machines = [network.add('silent'), network.add('silent'), network.add('working')];
      const tiers = [[network.url(protocol, ...machines)]];
      assert.equal(await secondsToPeer(network, tiers), 4);
      assert.equal(await secondsToPeer(network, tiers), 0);
      machines[2].condition = 'silent';
      machines[0].condition = 'working';
      assert.equal(await secondsToPeer(network, tiers), 2);
      assert.equal(await secondsToPeer(network, tiers), 0);
    });

    test('finds the working address of each IP version', async () => {
      const network = new SimulatedTrackers();
      const working = [network.add('working'), network.add('working', '2001:db8::2')];
      const silent = [network.add('silent'), network.add('silent', '2001:db8::1')];
      assert.equal(await secondsToPeer(network, [[network.url(protocol, ...silent, ...working)]]), 2);
      assert.deepEqual(
        working.map((each) => announcesOf(each).length),
        [1, 1],
      );
    });

    test('reports a refusal without waiting for the timeout of a silent address', async () => {
      const network = new SimulatedTrackers();
      const url = network.url(protocol, network.add('silent'), network.add('refusing'));
      const { announcing } = announce(network, [[url]]);
      await network.clock.advance(4_100);
      assert.equal(announcing.status.failure?.code, 'REFUSED');
    });

    test('a publisher announces to each tracker of a tier, and others to one', async () => {
      for (const [sharedAt, expected] of [
        [1, 4],
        [undefined, 1],
      ]) {
        const network = new SimulatedTrackers();
        const trackers = Array.from({ length: 4 }, () => network.add('empty'));
        await secondsToPeer(network, [trackers.map((each) => network.url(protocol, each))], { sharedAt });
        assert.equal(trackers.flatMap(announcesOf).length, expected);
      }
    });

    test('leaves within half a second of a tracker that has never answered', async () => {
      const network = new SimulatedTrackers();
      const tiers = ['silent', 'working'].map((condition) => [network.url(protocol, network.add(condition))]);
      const { announcing } = announce(network, tiers);
      await network.clock.advance(1_000);
      let hasLeft = false;
      void announcing.stop().then(() => (hasLeft = true));
      await network.clock.advance(500);
      assert.ok(hasLeft);
    });

    test('a download that finds no peers asks early a few times, and then keeps to the interval', async () => {
      const network = new SimulatedTrackers();
      const tracker = network.add('empty');
      const { announcing } = announce(network, [[network.url(protocol, tracker)]]);
      for (let ms = 0; ms < 4 * INTERVAL_MS; ms += 30_000) {
        await network.clock.advance(30_000);
        announcing.morePeers();
      }
      const minutes = gapsOf(announcesOf(tracker)).map((ms) => Math.floor(ms / 60_000));
      assert.deepEqual(minutes.slice(0, 5), [1, 2, 4, 8, 16]);
      assert.ok(minutes.length > 6 && minutes.slice(5).every((gap) => gap >= 30), `${minutes}`);
    });
  });
}

test("never asks the addresses of a name that a stranger's torrent may not reach", async () => {
  const network = new SimulatedTrackers();
  const forbidden = [network.add('working', '127.0.0.1'), network.add('working', '10.213.7.7')];
  const url = network.url('http', forbidden[0], network.add('silent'), forbidden[1], network.add('working'));
  assert.equal(await secondsToPeer(network, [[`${url}?do=delete`]]), 2);
  assert.deepEqual(
    forbidden.flatMap(({ heard }) => heard),
    [],
  );
});

test('is busy while a tracker has more announces than it may get at the same time', async () => {
  const network = new SimulatedTrackers();
  const url = network.url('http', network.add('slow'));
  for (let i = 0; i < MAX_IN_FLIGHT; i++) announce(network, [[url]]);
  await network.clock.advance(1_000);
  assert.equal(network.client.isBusy, true);
  await network.clock.advance(60_000);
  assert.equal(network.client.isBusy, false);
});

test('reports each tracker, and the next announce only for those in use', async () => {
  const network = new SimulatedTrackers();
  const urls = ['refusing', 'working', 'working', 'dead'].map((each) => network.url('http', network.add(each)));
  const { announcing } = announce(network, [urls.slice(0, 3), urls.slice(3)], { current: COMPLETE });
  await network.clock.advance(1_000);
  const { trackers, failure } = announcing.status;
  const seen = urls.map((url) => {
    const { result, nextUnixMs } = trackers.find((each) => each.url === url);
    return [result?.failure ?? result?.peers, nextUnixMs && Math.floor((nextUnixMs - result.unixMs) / 15_000)];
  });
  assert.deepEqual(seen.with(1, [seen[1][0], seen[1][1] >= 120]), [
    ['the tracker refused: no', undefined],
    [1, true],
    [undefined, undefined],
    ['the tracker cannot be reached', 1],
  ]);
  assert.equal(failure, undefined);
});

function gapsOf(announces) {
  return announces.slice(1).map(({ atMs }, i) => atMs - announces[i].atMs);
}
