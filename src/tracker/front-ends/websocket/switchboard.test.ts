import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { waitFor } from '../../../runtime/testing/wait-for.ts';
import { MAX_OFFERS } from './client-messages.ts';
import { announceOf, answerOf, FILM, idOf, TestBrowser, TestSwitchboards } from './testing/test-browsers.ts';
import { Allowance, EXPIRY_MS, MAX_PEERS_PER_SOCKET_AND_CONTENT } from './websocket-limits.ts';

async function cluster(count: number) {
  const all = new TestSwitchboards(count);
  await all.follow();
  const join = (at: number, name: string, fields = {}) => {
    const browser = new TestBrowser(all.boards[at]);
    browser.send(announceOf(name, 0, fields));
    return browser;
  };
  /** Returns the seeders and leechers of a content as an instance sees them. */
  const counts = (at: number, infoHash = FILM) => {
    const { files } = new TestBrowser(all.boards[at]).send({ action: 'scrape', info_hash: infoHash });
    const { complete, incomplete } = (files as Record<string, Record<string, number>>)[infoHash];
    return [complete, incomplete];
  };
  return { all, join, counts };
}

function controlClock(t: TestContext): { now: number } {
  const clock = { now: Math.ceil(performance.now()) };
  t.mock.method(performance, 'now', () => clock.now);
  return clock;
}

test('each offer reaches another peer, at any instance, and each answer returns', async () => {
  const { all, join } = await cluster(3);
  const others = [0, 0, 1, 1, 1, 2].map((at, i) => join(at, `peer ${i}`, { left: i % 2 }));
  const asking = join(0, 'asking');
  await all.deliver();
  const reply = asking.send(announceOf('asking', MAX_OFFERS));
  assert.deepEqual(reply, { action: 'announce', info_hash: FILM, interval: 120, complete: 3, incomplete: 4 });
  await all.deliver();
  assert.equal(new Set(others.map(({ relayed }) => relayed[0].offer_id)).size, others.length);
  for (const [i, other] of others.entries()) other.send(answerOf(`peer ${i}`, other.relayed[0]));
  await all.deliver();
  for (const { relayed, replies } of others) assert.deepEqual([relayed.length, replies.length], [1, 1]);
  assert.deepEqual(
    asking.relayed.map(({ peer_id }) => peer_id).sort(),
    others.map((_, i) => idOf(`peer ${i}`)),
  );
});

test('in a large swarm no offer is lost, every peer gets some, and those beyond the limit are ignored', async () => {
  const { all, join } = await cluster(2);
  const others = Array.from({ length: 30 }, (_, i) => join(Number(i < 20), `peer ${i}`));
  const asking = join(0, 'asking');
  await all.deliver();
  for (let round = 0; round < 200; round++) asking.send(announceOf('asking', MAX_OFFERS + 1));
  await all.deliver();
  assert.equal(others.flatMap(({ relayed }) => relayed).length, 200 * MAX_OFFERS);
  assert.ok(others.every(({ relayed }) => relayed.length > 0));
  assert.deepEqual(asking.relayed, []);
});

test('a peer cannot put other fields into the message that another peer gets', async () => {
  const { join } = await cluster(1);
  const other = join(0, 'other');
  const offer = { offer_id: '","interval":1,"x":"', interval: 1, offer: { type: 'x', sdp: '"}\n\ud800', more: 1 } };
  join(0, 'asking', { offers: [offer], 'failure reason': 'x' });
  const { offer_id, offer: description } = offer;
  assert.deepEqual(other.relayed, [
    {
      action: 'announce',
      info_hash: FILM,
      peer_id: idOf('asking'),
      offer_id,
      offer: { type: 'offer', sdp: description.sdp },
    },
  ]);
});

test('the offers of a seeder go to leechers, and to seeders only when it joins', async () => {
  const { all, join } = await cluster(2);
  const others = [join(0, 'a', { left: 0 }), join(1, 'b', { left: 0 }), join(1, 'c', { left: null })];
  await all.deliver();
  const seeder = new TestBrowser(all.boards[0]);
  for (let round = 0; round < 2; round++) seeder.send(announceOf('seeder', 5, { left: 0 }));
  await all.deliver();
  assert.deepEqual(
    others.map(({ relayed }) => relayed.length),
    [1, 1, 2],
  );
});

test('peers that join at two instances in the same moment find each other', async () => {
  const { all } = await cluster(3);
  const [first, second] = [0, 2].map((at) => new TestBrowser(all.boards[at]));
  first.send(announceOf('first', 0));
  second.send(announceOf('second', 5));
  await all.deliver();
  first.send(answerOf('first', first.relayed[0]));
  await all.deliver();
  assert.equal(second.relayed[0].peer_id, idOf('first'));
});

test('all instances count a peer until it stops, disconnects or stops responding', async (t) => {
  const clock = controlClock(t);
  const { all, join, counts } = await cluster(2);
  const [a, b, c] = ['a', 'b', 'c'].map((name) => join(0, name));
  for (let round = 0; round < 2; round++) c.send(announceOf('c', 0, { event: 'completed' }));
  await all.deliver();
  assert.deepEqual(new TestBrowser(all.boards[1]).send({ action: 'scrape', info_hash: [FILM] }), {
    action: 'scrape',
    files: { [FILM]: { complete: 1, incomplete: 2, downloaded: 1 } },
  });
  a.send(announceOf('a', 0, { event: 'stopped' }));
  all.boards[0].leave(b);
  clock.now += EXPIRY_MS;
  all.boards[0].expire(c);
  await all.deliver();
  assert.deepEqual(counts(1), [1, 0]);
  clock.now++;
  all.boards[0].expire(c);
  await all.deliver();
  assert.deepEqual([counts(1), all.boards[0].peers, c.allowance.peers, c.peers.size], [[0, 0], 0, 0, 0]);
});

test('counts that a lost message left wrong are corrected by the next offer, or expire', async (t) => {
  const clock = controlClock(t);
  const { all, join, counts } = await cluster(3);
  const gone = join(0, 'gone', { left: 0 });
  await all.deliver();
  all.isLosing = true;
  all.boards[0].leave(gone);
  await all.deliver();
  all.isLosing = false;
  new TestBrowser(all.boards[1]).send(announceOf('asking', 1));
  await all.deliver();
  assert.deepEqual([counts(1)[0], counts(2)[0]], [0, 1]);
  clock.now += EXPIRY_MS + 1;
  all.boards[2].turn();
  assert.equal(counts(2)[0], 0);
});

test('the browsers of a dead instance are forgotten, and a restarted one learns of all others', async () => {
  const { all, join, counts } = await cluster(2);
  join(1, 'lost', { left: 0 });
  const many = new TestBrowser(all.boards[0], new Allowance(1_000));
  for (let i = 0; i <= 4_500; i++) many.send(announceOf('many', 0, { info_hash: idOf(String(i)) }));
  await all.follow({ dead: 1 });
  assert.deepEqual(counts(0), [0, 0]);
  await all.follow();
  assert.deepEqual(counts(0), [1, 0]);
  // The other does not notice this restart, and the first hello is lost.
  all.restart(1);
  all.isLosing = true;
  await all.follow();
  all.isLosing = false;
  all.boards[1].turn();
  await waitFor('the counts of the last swarm', () => counts(1, idOf('4500'))[1] === 1);
  assert.deepEqual(counts(0), [0, 0]);
});

test('a dead instance gets no messages, and idle instances send none', async () => {
  const all = new TestSwitchboards(3);
  await all.follow({ dead: 2 });
  new TestBrowser(all.boards[0]).send(announceOf('a', 5));
  await all.deliver();
  assert.ok(!all.receivers.includes(2));
  const sent = all.receivers.length;
  for (const board of all.boards) board.turn();
  await all.follow({ dead: 2 });
  assert.equal(all.receivers.length, sent);
});

test('a stranger cannot take over, stop or answer for a peer, but its own source can take it over', async () => {
  const { all, join, counts } = await cluster(1);
  const owner = join(0, 'owner');
  const stranger = new TestBrowser(all.boards[0]);
  assert.match(String(stranger.send(announceOf('owner'))['failure reason']), /another address/);
  stranger.send(announceOf('owner', 0, { event: 'stopped' }));
  assert.match(
    String(stranger.send(answerOf('owner', { ...announceOf('owner'), offer_id: '' }))['failure reason']),
    /announce/,
  );
  assert.deepEqual([counts(0), owner.relayed], [[0, 1], []]);
  const again = new TestBrowser(all.boards[0], owner.allowance);
  again.send(announceOf('owner'));
  all.boards[0].leave(owner);
  join(0, 'asking').send(announceOf('asking', 1));
  assert.equal(again.relayed.length, 1);
});

test('a socket has few peers in a content, and a source a limited number in all', async () => {
  const { all } = await cluster(1);
  const browser = new TestBrowser(all.boards[0]);
  for (let i = 0; i < 100; i++) browser.send(announceOf(`peer ${i}`));
  assert.equal(all.boards[0].peers, MAX_PEERS_PER_SOCKET_AND_CONTENT);
  for (let i = 0; i < 100; i++) browser.send(announceOf('peer', 0, { info_hash: idOf(String(i)) }));
  assert.equal(all.boards[0].peers, browser.allowance.maxPeers);
  assert.match(String(browser.replies.at(-1)!['failure reason']), /limit of 32 peers \(--address-sockets\)/);
});

test('a content that is no longer served loses its peers', async () => {
  const { join, counts } = await cluster(1);
  const other = join(0, 'other');
  assert.deepEqual(join(0, 'asking').send(announceOf('asking', 1), false), {
    action: 'announce',
    info_hash: FILM,
    'failure reason': 'this tracker does not serve that content',
  });
  assert.deepEqual([counts(0), other.relayed], [[0, 0], []]);
});
