import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { Random } from '../../../runtime/testing/random.ts';
import { hashPasskey } from '../../answering/users/passkeys.ts';
import { COUNTER } from '../../base/counters.ts';
import { ADMISSION_ALLOW } from '../../base/log/operations.ts';
import { hexOfText } from '../../base/log/reports.ts';
import type { PresentClient } from '../../base/user-records.ts';
import { reportOf } from '../../testing/memory-users.ts';
import { ANSWERED, ann, type Fields, privateCluster } from '../../testing/private-cluster.ts';
import { MAX_BASELINES } from './baseline.ts';
import { MAX_CLIENTS_OF_USER, PresentClients } from './present-clients.ts';

const [A, B, C] = ['a', 'b', 'c'].map((letter) => letter.repeat(20));
const TWO_INTERVALS_MS = 1_201_000;
const limit = 100;
const peer = (id: number) => ({ peer_id: `-XY1000-${String(id).padStart(12, '0')}` });
const libtorrent = { peer_id: '-LT2080-abcdefghijkl', key: 'AB' };

async function site(t: TestContext) {
  const made = await privateCluster(t);
  const { cluster, tables, ask } = made;
  const announce = async (...announces: Fields[]) => {
    for (const fields of announces) assert.match(await ask(fields), ANSWERED);
  };
  const listed = async () => (await tables.ask('clientsOfUser', 'ann', { limit }))?.clients ?? [];
  /** The first letter of each content, with the addresses of a client. */
  const places = async () =>
    (await listed()).map(({ sha1, addresses }) =>
      [
        String.fromCharCode(Number.parseInt(sha1.slice(0, 2), 16)),
        ...addresses.map(({ host, port }) => `${host} ${port}`),
      ].join(' '),
    );
  const inSwarms = () => cluster.instances[2].state.table.peers;
  const totals = async () =>
    (await tables.ask('feed', { limit })).totals.map(({ sha1, uploaded }) => `${sha1.slice(0, 2)}: ${uploaded}`);
  const pass = async (ms: number) => {
    await cluster.pass(ms);
    // The instances take the jump of the clock for a stall, and need three turns to catch up.
    for (let turn = 0; turn < 3; turn++) for (const { service } of cluster.instances) service.turn();
    await cluster.settle();
  };
  return { ...made, announce, listed, places, inSwarms, totals, pass };
}

describe('a client', () => {
  it('is listed for its user and its content, with both IP versions', async (t) => {
    const { tables, announce, listed } = await site(t);
    const began = Date.now() - 1_000;
    await announce({ event: 'started', key: 1 }, { from: 100, key: 2, uploaded: 5, downloaded: 6, left: 9 });
    const [{ firstAnnounceAt, lastAnnounceAt, ...client }] = await listed();
    assert.deepEqual(client, {
      user: 'ann',
      sha1: hexOfText(A),
      peerId: hexOfText('-XY1000-abcdefghijkl'),
      addresses: [
        { host: '192.0.2.7', port: 1 },
        { host: '2001:db8::64', port: 1 },
      ],
      left: 9,
      uploaded: 5,
      downloaded: 6,
    });
    assert.ok(began <= firstAnnounceAt && firstAnnounceAt <= lastAnnounceAt && lastAnnounceAt <= Date.now());
    assert.deepEqual((await tables.ask('clientsOfContent', hexOfText(A), { limit })).clients, await listed());
  });

  it('leaves no ghost when it moves or stops, also after the master has changed', async (t) => {
    const { cluster, change, send, announce, places, inSwarms } = await site(t);
    await change({ site: { peersPerContent: 1 } });
    await announce({ from: 1 }, { from: 100 }, { from: 2, port: 2 });
    cluster.elect(cluster.instances[2]);
    for (const from of [3, 4, 101, 2]) send({ from, port: 2 });
    await cluster.settle();
    assert.deepEqual([await places(), inSwarms()], [['a 192.0.2.2 2 2001:db8::65 2'], 2]);
    await announce({ from: 5, event: 'stopped' });
    assert.deepEqual([await places(), inSwarms()], [[], 0]);
  });

  it('replaces one that had its address and port before a crash', async (t) => {
    const { announce, listed, inSwarms } = await site(t);
    await announce(peer(1), { ...peer(1), from: 100 }, peer(2));
    assert.deepEqual([(await listed()).map(({ peerId }) => peerId), inSwarms()], [[hexOfText(peer(2).peer_id)], 1]);
  });

  it('departs after two silent intervals, takes its address out of the tables, and loses no bytes', async (t) => {
    const { tables, announce, places, totals, pass } = await site(t);
    await announce({}, { info_hash: B });
    await pass(TWO_INTERVALS_MS / 2);
    await announce({ info_hash: B, from: 8 });
    await pass(TWO_INTERVALS_MS / 2 + 1_000);
    assert.deepEqual(await places(), ['b 192.0.2.8 1']);
    const rows = tables.parts.db.prepare('SELECT baselines FROM TOTALS').all();
    assert.ok(rows.every(({ baselines }) => !Buffer.from(baselines as Uint8Array).includes(Buffer.of(192, 0, 2, 7))));
    await announce({ uploaded: 50 });
    assert.deepEqual(await totals(), ['61: 50']);
  });

  it('departs although the master that logged its `stopped` has lost that entry', async (t) => {
    const { cluster, announce, send, places, pass } = await site(t);
    await announce({});
    send({ event: 'stopped' });
    await cluster.pass();
    assert.equal(cluster.instances[0].counters[COUNTER.reportsLogged], 2);
    cluster.elect(undefined);
    await cluster.pass(3_000);
    cluster.elect(cluster.instances[0]);
    await pass(TWO_INTERVALS_MS);
    assert.deepEqual(await places(), []);
  });

  it('is removed by the site, alone or with others of its user', async (t) => {
    const { change, announce, places, inSwarms } = await site(t);
    await change({ users: [{ id: 'bob', keyHash: hashPasskey('b'.repeat(32)) }] });
    await announce(
      peer(1),
      { ...peer(2), port: 2 },
      { info_hash: B },
      { info_hash: C },
      { passkey: 'b'.repeat(32), port: 3 },
    );
    await change({ removeClients: { user: 'ann', peerId: hexOfText(peer(1).peer_id) } });
    await change({ removeClients: { user: 'ann', sha1: hexOfText(B) } });
    assert.deepEqual([await places(), inSwarms()], [['a 192.0.2.7 2', 'c 192.0.2.7 1'], 3]);
    await change({ removeClients: { user: 'ann' } });
    assert.deepEqual([await places(), inSwarms()], [[], 1]);
    await assert.rejects(change({ removeClients: { user: 'cy' } }), { code: 'NO_USER' });
  });

  it('pushes the oldest one off the list if its user has too many in the content', async (t) => {
    const { announce, listed } = await site(t);
    for (let id = 1; id <= MAX_BASELINES + 2; id++) await announce({ ...peer(id), port: id });
    assert.deepEqual(
      (await listed()).map(({ addresses }) => addresses[0].port),
      Array.from({ length: MAX_BASELINES }, (_, at) => at + 3),
    );
  });
});

describe('a hybrid torrent', () => {
  const both = (fields: Fields, hashes = [A, B]) => hashes.map((info_hash) => ({ ...fields, info_hash }));
  const run = (client: Fields, hashes?: string[]) => [
    ...both({ ...client, event: 'started' }, hashes),
    { ...client, info_hash: A, uploaded: 100 },
    { ...client, info_hash: B, uploaded: 120 },
    ...both({ ...client, uploaded: 150, from: 8 }, hashes),
  ];

  it('that is registered counts once, and as one client and one download', async (t) => {
    const { cluster, change, announce, places, totals, inSwarms } = await site(t);
    await change({ site: { peersPerContent: 1, maxDownloads: 1 } });
    await change({ contents: [{ sha1: hexOfText(A), uploadFactor: 1, downloadFactor: 1, secondHash: hexOfText(B) }] });
    for (const { state } of cluster.instances) state.admission.mode = ADMISSION_ALLOW;
    await announce(...run({}, [B, A]));
    assert.deepEqual([await totals(), await places(), inSwarms()], [['61: 150'], ['a 192.0.2.8 1'], 2]);
    await change({ removeClients: { user: 'ann', sha1: hexOfText(B) } });
    assert.equal(inSwarms(), 0);
  });

  it('is recognised by a peer ID of libtorrent, also after a pause', async (t) => {
    const { announce, places, totals, inSwarms, pass } = await site(t);
    await announce(...run(libtorrent), ...both({ ...libtorrent, event: 'stopped', uploaded: 150, from: 8 }));
    assert.deepEqual([await totals(), await places(), inSwarms()], [['61: 150'], [], 0]);
    await pass(2 * TWO_INTERVALS_MS);
    await announce(...run(libtorrent, [B, A]).map((each) => ({ ...each, uploaded: 2 * Number(each.uploaded ?? 0) })));
    assert.deepEqual([await totals(), await places(), inSwarms()], [['61: 450'], ['a 192.0.2.8 1'], 2]);
  });

  it('that is recognised counts under the hash that the site knows, also if the other one comes first', async (t) => {
    const { cluster, change, send, announce, places, totals } = await site(t);
    await change({ contents: [{ sha1: hexOfText(A), uploadFactor: 1, downloadFactor: 1 }] });
    for (const from of [7, 100])
      for (const fields of both({ ...libtorrent, event: 'started', from }, [B, A])) send(fields);
    await cluster.settle();
    await announce(...run(libtorrent).slice(2));
    assert.deepEqual([await totals(), await places()], [['61: 150'], ['a 192.0.2.8 1 2001:db8::64 1']]);
  });

  it('counts once although its totals move between its hashes, since it was silent for days', async (t) => {
    const { announce, totals, pass } = await site(t);
    const announceBoth = async (hashes: string[], ...counters: number[]) => {
      for (const uploaded of counters) await announce(...both({ ...libtorrent, uploaded }, hashes));
      await pass(TWO_INTERVALS_MS);
      await pass(2 * 86_400_000);
    };
    await announceBoth([A, B], 0, 100);
    await announceBoth([B, A], 100, 150);
    await announceBoth([A, B], 150, 157);
    assert.deepEqual(await totals(), ['62: 50', '61: 107']);
  });

  it('is removed alone, although its client has the same peer ID in others', async (t) => {
    const { change, announce, places, inSwarms } = await site(t);
    const D = 'd'.repeat(20);
    const factors = { uploadFactor: 1, downloadFactor: 1 };
    const pair = (one: string, other: string) => ({ sha1: hexOfText(one), secondHash: hexOfText(other), ...factors });
    await change({ contents: [pair(A, B), pair(C, D)] });
    await announce(...both({}, [A, B, C, D]));
    await change({ removeClients: { user: 'ann', sha1: hexOfText(A) } });
    assert.deepEqual([await places(), inSwarms()], [['c 192.0.2.7 1'], 2]);
  });

  it('is not mistaken for two torrents of a client that has one peer ID for all', async (t) => {
    const { announce, totals } = await site(t);
    await announce(...run({ key: 'AB' }));
    assert.deepEqual(await totals(), ['61: 150', '62: 150']);
  });

  it('cannot take a hash that belongs to another content', async (t) => {
    const { change } = await site(t);
    const register = (...pairs: [string, string?][]) =>
      change({
        contents: pairs.map(([one, other]) => ({
          sha1: hexOfText(one),
          uploadFactor: 1,
          downloadFactor: 1,
          secondHash: other && hexOfText(other),
        })),
      });
    await assert.rejects(register([A, B], [C, B]), { code: 'HASH_TAKEN' });
    await register([A, B], [A]);
    for (const pair of [[C, B], [B], [C, A], [C, C]] as [string, string?][])
      await assert.rejects(register(pair), { code: 'HASH_TAKEN' });
  });
});

it('a user downloads only a few torrents at a time, and gets each place back', async (t) => {
  const { cluster, change, send, ask, announce, pass } = await site(t);
  const refused = async (fields: Fields) => assert.match(await ask(fields), /download only 2 torrents at a time/);
  await change({ site: { maxDownloads: 2 } });
  const replies = [A, B, C].map((info_hash) => send({ info_hash }));
  await cluster.settle();
  assert.deepEqual(
    replies.map(({ text }) => ANSWERED.test(text)),
    [true, true, false],
  );
  cluster.elect(cluster.instances[2]);
  await announce({ info_hash: C, left: 0 }, { from: 8 }, { ...peer(2), info_hash: B });
  await refused({ info_hash: C });
  await announce({ from: 8, left: 0 }, { info_hash: C });
  await refused({});
  await announce({ info_hash: C, event: 'stopped' }, {});
  await refused({ info_hash: C });
  await pass(TWO_INTERVALS_MS);
  await announce({ info_hash: C }, {});
  await change({ users: [{ id: 'ann', maxDownloads: 0 }] });
  await announce({ info_hash: B });
});

describe('one user', () => {
  it('cannot fill the memory for clients', async (t) => {
    const { cluster, change, ask, announce } = await site(t);
    await change({ users: [{ id: 'bob', keyHash: hashPasskey('b'.repeat(32)) }] });
    await announce({});
    const { clients } = cluster.instances[0].state.users;
    const report = reportOf({ user: 'ann' });
    for (let count = 1; count < MAX_CLIENTS_OF_USER; count++) {
      report.content = String(count).padStart(20);
      clients.note(report);
    }
    assert.match(await ask({ info_hash: B }), /too many torrents/);
    await announce({}, { passkey: 'b'.repeat(32) }, { event: 'stopped' }, { info_hash: B });
  });

  it('leaves few records behind with ever new peer IDs in a hybrid torrent', () => {
    const clients = new PresentClients();
    for (let client = 0; client < 10 * MAX_BASELINES; client++) {
      const report = reportOf({ user: 'ann', client, secondHash: B });
      clients.note(report);
      clients.depart(report, 0);
    }
    assert.ok(clients.recordsOf('ann') <= 2 * MAX_BASELINES, `${clients.recordsOf('ann')} records`);
  });
});

for (const event of ['stopped', '']) {
  it(`a client of a removed content leaves with its next announce, and its last bytes count (event "${event}")`, async (t) => {
    const { cluster, change, ask, announce, places, totals } = await site(t);
    const contents = [A, B].map((hash) => ({ sha1: hexOfText(hash), uploadFactor: 1, downloadFactor: 1 }));
    await change({ site: { maxDownloads: 1 }, contents });
    for (const { state } of cluster.instances) state.admission.mode = ADMISSION_ALLOW;
    await announce({ event: 'started' });
    await change({ removeContents: [hexOfText(A)] });
    for (const uploaded of [50, 90]) assert.match(await ask({ event, uploaded }), /unregistered torrent/);
    await announce({ info_hash: B });
    assert.deepEqual([await places(), await totals()], [['b 192.0.2.7 1'], ['61: 50']]);
  });
}

it('the deny-list of clients wins over the allow-list', async (t) => {
  const { change, ask } = await site(t);
  await change({ site: { deniedClientPrefixes: ['-XY1'] } });
  assert.match(await ask({ peer_id: '-XY2000-abcdefghijkl' }), ANSWERED);
  await change({ site: { clientPrefixes: ['-XY'] } });
  assert.match(await ask(), /does not allow your BitTorrent client/);
});

it("only a content that is not served gets the words by which users' tools delete torrents", async (t) => {
  const { cluster, change, ask } = await site(t);
  const content = { sha1: hexOfText(A), uploadFactor: 1, downloadFactor: 1, secondHash: hexOfText(B) };
  await change({ contents: [content] });
  for (const { state } of cluster.instances) state.admission.mode = ADMISSION_ALLOW;
  await change({ removeContents: [content.sha1], removalReason: 'replaced by a better copy' });
  for (const info_hash of [A, B])
    assert.match(await ask({ info_hash }), /:unregistered torrent: replaced by a better copye$/);
  assert.match(await ask({ info_hash: C }), /:unregistered torrente$/);
  await change({ contents: [{ ...content, secondHash: undefined }] });
  assert.match(await ask({ info_hash: B }), ANSWERED);

  const { unregistered: _, ...others } = await import('../../answering/users/refusals.ts');
  for (const reason of Object.values(others)) {
    assert.doesNotMatch(typeof reason === 'string' ? reason : reason(2), /registered|found|exist|unknown|deleted/i);
  }
});

it('a copy that is built from the feed equals the lists, and all instances count the same downloads', async (t) => {
  const { cluster, tables, change, send, listed, pass } = await site(t);
  const random = new Random(7);
  const copy = new Map<string, PresentClient[]>();
  let cursor: string | undefined;
  const readPage = async () => {
    const page = await tables.ask('clientsFeed', { cursor, limit: 2 });
    if (page.removedUsers.includes('ann')) copy.clear();
    for (const { sha1, clients } of page.pairs) copy.set(sha1, clients);
    cursor = page.cursor;
    return page.hasMore;
  };
  let seen = 0;
  for (let step = 0; step < 300; step++) {
    for (let count = random.integer(1, 4); count > 0; count--) {
      const event = random.pick(['', '', 'started', 'stopped']);
      const client = random.pick([peer(1), peer(2), libtorrent]);
      const where = { info_hash: random.pick([A, B, C]), from: random.pick([1, 2, 100]), port: random.integer(1, 2) };
      send({ ...client, ...where, event, left: random.integer(0, 1), uploaded: random.integer(0, step) });
    }
    await cluster.pass();
    if (random.chance(0.1)) cluster.elect(random.pick(cluster.instances), random.integer(0, 1));
    await pass(random.pick([0, 0, 300_000]));
    if (random.chance(0.03)) await change({ removeClients: { user: 'ann' } });
    if (random.chance(0.03)) await change({ removeUsers: ['ann'], users: [ann] });
    await readPage();
    if (step % 10 !== 0) continue;
    while (await readPage());
    const bySha1 = (clients: PresentClient[]) => clients.toSorted((one, other) => one.sha1.localeCompare(other.sha1));
    assert.deepEqual(bySha1([...copy.values()].flat()), bySha1(await listed()), `step ${step}`);
    seen += (await listed()).length;
  }
  assert.ok(seen > 50, `${seen} clients`);
  await pass(TWO_INTERVALS_MS);
  assert.deepEqual(await listed(), []);
  assert.equal(tables.parts.db.prepare('SELECT count(*) AS rows FROM PRESENT').get()?.rows, 0);
  await change({ site: { maxDownloads: 1 } });
  for (const master of cluster.instances) {
    cluster.elect(master);
    await pass(TWO_INTERVALS_MS);
    const reply = send();
    await cluster.settle();
    assert.match(reply.text, ANSWERED);
  }
});
