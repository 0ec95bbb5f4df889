import assert from 'node:assert/strict';
import { test } from 'node:test';
import { blockageOf } from './blockage.ts';
import { SLOW_QUESTIONS } from './meeting-questions.ts';
import { MAX_MET, MAX_MET_OF_HOST } from './met-peers.ts';
import { encodeNeighbourMessage } from './neighbour-messages.ts';
import { sha1Of, TestNetwork } from './testing/test-network.ts';

const NEVER = new AbortController().signal;
const MINUTE_MS = 60_000;
const WANTED = { left: undefined } as never;
const times = <Item>(count: number, make: (i: number) => Item) => Array.from({ length: count }, (_, i) => make(i));

test('two peers of a content learn of each other and open their firewalls, whichever starts first', async (t) => {
  const network = new TestNetwork(t);
  const [sharer, getter, other] = times(3, () => network.machine());
  other.add('something else');
  const shared = sharer.add('first');
  const early = getter.add('second', WANTED);
  await network.pass(10_000);
  const late = getter.add('first', WANTED);
  const sharedLate = sharer.add('second');
  await network.pass(0);
  for (const { peers } of [late, early]) assert.deepEqual([...peers], [sharer.endpoint]);
  for (const { peers } of [shared, sharedLate]) assert.deepEqual([...peers], [getter.endpoint]);
  assert.deepEqual(new Set(sharer.admitted), new Set([getter.endpoint]));
  assert.deepEqual(new Set(getter.admitted), new Set([sharer.endpoint]));
  assert.deepEqual(other.admitted, []);
});

test('a lost question or answer delays a meeting by a second at most', async (t) => {
  const network = new TestNetwork(t);
  const [sharer, getter] = times(2, () => network.machine());
  sharer.add('film');
  await network.pass(1_000);
  const losses = ['192.0.2.2', '192.0.2.1'];
  network.loses = (from) => from === losses[0] && losses.shift() !== undefined;
  const { peers } = getter.add('film', WANTED);
  await network.pass(1_000);
  assert.deepEqual([[...peers], losses], [[sharer.endpoint], []]);
});

test('a download without a useful peer learns of its neighbour again each time that it asks', async (t) => {
  const network = new TestNetwork(t);
  const sharer = network.machine();
  sharer.add('film');
  await network.pass(2 * MINUTE_MS);
  const { peers, announcing } = network.machine().add('film', WANTED);
  // The two forget each other at different times.
  for (let minute = 0; minute < 15; minute++) {
    await network.pass(MINUTE_MS);
    peers.clear();
    announcing.morePeers();
    await network.pass(0);
    assert.deepEqual([...peers], [sharer.endpoint]);
  }
});

test('nothing is said of private or removed contents, nor the name of a link, and nothing to other networks', async (t) => {
  const network = new TestNetwork(t);
  const sharer = network.machine();
  const asker = network.machine();
  const far = network.machine('198.51.100.1');
  sharer.add('a private', { isPrivate: true });
  sharer.add('a link', WANTED);
  await sharer.add('a removed').announcing.stop();
  sharer.add('open');
  const wanted = [asker.add('a private', WANTED), asker.add('a removed', WANTED), far.add('open', WANTED)];
  const search = asker.neighbours.names.search('a', () => {});
  const { found } = await network.until(asker.neighbours.list(NEVER));
  await network.pass(5_000);
  search.end();
  assert.deepEqual([found.all.map(({ name }) => name), search.found.all], [['open'], []]);
  assert.deepEqual(
    wanted.flatMap(({ peers }) => [...peers]),
    [],
  );
  sharer.neighbours.admit({ host: '198.51.100.1', port: 1 });
  assert.deepEqual(sharer.admitted, []);
});

test('one address can make a peer contact only a few of its ports', async (t) => {
  const network = new TestNetwork(t);
  const [sharer, stranger] = times(2, () => network.machine());
  const { peers } = sharer.add('film');
  for (let port = 1; port <= 100; port++) {
    stranger.mdns.ask('sha1', encodeNeighbourMessage({ port, wants: [sha1Of('film')] }));
  }
  await network.pass(0);
  assert.deepEqual([peers.size, sharer.admitted.length], [MAX_MET_OF_HOST, MAX_MET_OF_HOST]);
});

test('a further machine is met after others have run many commands', async (t) => {
  const network = new TestNetwork(t);
  const [sharer, late] = times(2, () => network.machine());
  const { peers } = sharer.add('film');
  const wants = [sha1Of('film')];
  for (const { mdns } of times(MAX_MET / 10, () => network.bareMachine())) {
    for (let port = 1; port <= 10; port++) mdns.ask('sha1', encodeNeighbourMessage({ port, wants }));
  }
  await network.pass(0);
  late.add('film', WANTED);
  await network.pass(0);
  assert.deepEqual([peers.size, peers.has(late.endpoint)], [MAX_MET + 1, true]);
});

for (const [others, connects] of [
  [0, 'follower'],
  [0, 'publisher'],
  [MAX_MET - 1, 'follower'],
] as const) {
  test(`a peer is met after any number of restarts on new ports, beside ${others} others, if the ${connects} connects`, async (t) => {
    const network = new TestNetwork(t);
    const machines = { publisher: network.machine(), follower: network.machine() };
    const { publisher, follower } = machines;
    const { peers } = follower.add('lesson', WANTED);
    const start = async (from: Pick<typeof publisher, 'mdns'>, port: number) => {
      from.mdns.ask('sha1', encodeNeighbourMessage({ port, has: [sha1Of('lesson')] }));
      await network.pass(50);
    };
    const [callee, host] = connects === 'follower' ? [publisher, '192.0.2.1'] : [follower, '192.0.2.2'];
    const listener = await callee.neighbours.transport.listen(host, 1, (link) => link.close());
    t.after(() => listener.close());
    for (let i = 0; i < others; i++) {
      const other = network.bareMachine();
      await start(other, 1);
      other.close();
    }
    const restarts = 3 * MAX_MET_OF_HOST;
    for (let port = 1; port <= restarts; port++) {
      await start(publisher, port);
      assert.ok(peers.has(`192.0.2.1:${port}`), `start ${port}`);
      (await machines[connects].neighbours.transport.connect(listener)).close();
      await network.pass(0);
    }
    // Without connections, the bound holds.
    peers.clear();
    for (let port = 1_000; port < 1_100; port++) await start(publisher, port);
    assert.ok(peers.size <= MAX_MET_OF_HOST, `${peers.size} ports`);
  });
}

test('a long list arrives through firewalls despite losses, and a peer that stops responding is named', async (t) => {
  const network = new TestNetwork(t);
  const [long, silent, asker] = times(3, () => network.machine());
  times(100, (i) => [long.add(`${'é'.repeat(120)} ${i}`), silent.add(`silent ${i}`)]);
  let count = 0;
  network.loses = (from, kind) => kind === 'unicast' && (from === '192.0.2.2' || ++count % 7 === 0);
  const { found, incomplete } = await network.until(asker.neighbours.list(NEVER));
  assert.equal(found.all.filter(({ sharedBy }) => sharedBy[0] === 'pc-1').length, 100);
  assert.deepEqual(incomplete, ['pc-2 (192.0.2.2)']);
});

test('thirty peers with a thousand contents each do not flood the network', async (t) => {
  const network = new TestNetwork(t);
  const packetsOf = async (what: string, work: () => Promise<unknown>) => {
    const multicasts = network.multicasts;
    const unicasts = network.unicasts;
    await work();
    t.diagnostic(`${what}: ${network.multicasts - multicasts} multicast, ${network.unicasts - unicasts} unicast`);
    return network.multicasts - multicasts;
  };
  const peers = times(30, () => network.machine());
  const start = await packetsOf('start, two minutes', () => {
    for (const [p, { add }] of peers.entries()) times(1_000, (i) => add(`${p}-${i}.iso`));
    return network.pass(2 * MINUTE_MS);
  });
  assert.ok(start <= 30 * (25 + 10));
  assert.equal(await packetsOf('an idle hour', () => network.skip(60 * MINUTE_MS)), 0);

  const asker = network.machine();
  assert.ok((await packetsOf('a new peer', () => network.pass(5_000))) <= 15);
  const get = await packetsOf('get NAME', async () => {
    const search = asker.neighbours.names.search('7-123.iso', () => {});
    await network.pass(200);
    search.end();
    const { peers: met } = asker.add(search.found.all[0].name!, WANTED);
    await network.pass(5_000);
    assert.deepEqual([...met], [peers[7].endpoint]);
  });
  assert.ok(get <= 5);
  const list = await packetsOf('contents', async () => {
    const { found, incomplete } = await network.until(asker.neighbours.list(NEVER));
    assert.deepEqual([found.size, incomplete], [30_000, []]);
  });
  assert.equal(list, 30 + 3);

  // The worst case: all of them want the same three contents, which nobody has.
  const hungry = peers.flatMap(({ add }) => times(3, (i) => add(`missing ${i}`, WANTED)));
  await packetsOf('all want three that nobody has, first ten seconds', () => network.pass(10_000));
  const waiting = await packetsOf('the same, each further minute', async () => {
    for (let round = 0; round < 2; round++) {
      for (const { announcing } of hungry) announcing.morePeers();
      await network.pass(MINUTE_MS / 2);
    }
  });
  // Nobody answers twice, so this is only the questions.
  assert.ok(waiting <= 30 * 60 * SLOW_QUESTIONS.perSecond);
});

test('a check says which machine blocks, and which port to open', () => {
  const endpoint = { host: '192.0.2.1', port: 1_000 };
  const verdict = (here: object, there?: object) => {
    const open = { machine: 'pc-1', hasUtp: true, hasReceived: true };
    const found = blockageOf(
      '',
      endpoint,
      { ...open, port: 2_000, ...here },
      there && { ...open, port: 1_000, ...there },
    );
    return found && [found.by, /Open TCP and UDP (.*);/.exec(found.message)?.[1]];
  };
  const deaf = { hasReceived: false };
  const either = 'port 2000 on this machine, or port 1000 on pc-1';
  assert.equal(verdict({}, {}), undefined);
  assert.deepEqual(verdict({}, deaf), ['the other machine', 'port 1000 on pc-1']);
  assert.deepEqual(verdict(deaf, {}), ['this machine', 'port 2000 on this machine']);
  assert.deepEqual(verdict(deaf, deaf), ['both', either]);
  assert.deepEqual(verdict(deaf, { ...deaf, hasUtp: false }), ['both', either]);
  assert.deepEqual(verdict(deaf), ['the other machine', 'port 1000 on that machine']);
});
