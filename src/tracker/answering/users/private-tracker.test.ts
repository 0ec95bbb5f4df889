import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { otherMember } from '../../../../test/harness/memory-tracker.ts';
import { EVENT_STARTED, encodeScrapeRequest } from '../../../bittorrent/bep15.ts';
import { encodeUrlData } from '../../../bittorrent/bep41.ts';
import { COUNTER } from '../../base/counters.ts';
import { levelProblem } from '../../base/level-problem.ts';
import { ANSWERED, ann, KEY, privateCluster } from '../../testing/private-cluster.ts';
import { CLIENT } from '../../testing/test-cluster.ts';
import { hashPasskey } from './passkeys.ts';

const OTHER_KEY = 'f'.repeat(32);

describe('a private tracker', () => {
  it('answers only valid passkeys, and logs nothing for others', async (t) => {
    const { cluster, change, ask } = await privateCluster(t);
    const { proposed } = cluster.instances[0].log;
    for (const path of ['announce', 'scrape'] as const) {
      assert.match(await ask({ passkey: '' }, path), /this tracker is private/);
      assert.match(await ask({ passkey: OTHER_KEY }, path), /invalid passkey/);
      assert.match(await ask({ passkey: ann.keyHash }, path), /invalid passkey/);
    }
    assert.equal(proposed.length, 1);
    assert.match(await ask(), ANSWERED);
    assert.match(await ask({}, 'scrape'), /10:incompletei1e/);

    await change({ users: [{ id: 'ann', expiresAt: Date.now() - 1 }] });
    assert.match(await ask(), /expired/);
    await change({ users: [{ id: 'ann', expiresAt: Date.now() + 3_600_000, isEnabled: false }] });
    assert.match(await ask(), /disabled/);
    await change({ users: [{ id: 'ann', isEnabled: true, keyHash: hashPasskey(OTHER_KEY) }] });
    assert.match(await ask(), /invalid passkey/);
    assert.match(await ask({ passkey: OTHER_KEY }), ANSWERED);
    await change({ removeUsers: ['ann'] });
    assert.match(await ask({ passkey: OTHER_KEY }), /invalid passkey/);
    await change({ site: { isPrivate: false } });
    assert.match(await ask({ passkey: '' }), ANSWERED);
    for (const batch of proposed) assert.ok(!Buffer.from(batch).includes(KEY), 'the log has no passkey');
  });

  it('answers even an announce that changes no swarm only after its counters are committed', async (t) => {
    const { cluster, send, ask } = await privateCluster(t);
    await ask();
    const reply = send({ uploaded: 5 });
    for (let turn = 0; turn < 5; turn++) await cluster.pass(20);
    assert.equal(reply.text, '');
    cluster.elect(cluster.instances[2]);
    await cluster.settle();
    assert.match(reply.text, ANSWERED);
    assert.equal(cluster.instances[2].counters[COUNTER.reportsLogged], 1, 'the next master logs it again');
  });

  it('takes the passkey of a UDP announce from its URL, and refuses UDP scrapes', async (t) => {
    const { cluster, slave } = await privateCluster(t);
    const urls = [`/${KEY}/announce`, `/announce/${KEY}`, `/announce.php?passkey=${KEY}`, '/announce', ''];
    for (const [at, url] of urls.entries()) {
      const { bytes } = cluster.announce(at, { event: EVENT_STARTED });
      slave.socket.arrive({ ...CLIENT, bytes: Buffer.concat([bytes, encodeUrlData(url)]) });
      await cluster.settle();
    }
    const connectionId = Buffer.from(cluster.announce(0).bytes).readBigInt64BE();
    slave.socket.arrive({
      ...CLIENT,
      bytes: encodeScrapeRequest({ connectionId, transactionId: 9, infoHashes: [new Uint8Array(20)] }),
    });
    await cluster.settle();
    assert.deepEqual(
      slave.replies.map(({ action }) => action),
      ['announce', 'announce', 'announce', 'error', 'error', 'error'],
    );
  });

  it('applies the rules for clients and leeching, but lets every client leave', async (t) => {
    const { change, ask } = await privateCluster(t);
    await change({ site: { clientPrefixes: ['-qB', '-XY2'] }, users: [{ id: 'ann', mayLeech: false }] });
    assert.match(await ask({ left: 0 }), /does not allow your BitTorrent client/);
    assert.match(await ask({ peer_id: '-XY2000-abcdefghijkl' }), /may only seed/);
    assert.match(await ask({ peer_id: '-XY2000-abcdefghijkl', left: 0 }), ANSWERED);
    assert.match(await ask({ event: 'stopped' }), ANSWERED);
  });

  it('limits the clients of a user in a content, also if they arrive together or the master changes', async (t) => {
    const { cluster, change, send, ask } = await privateCluster(t);
    const client = (port: number, id = port) => ({ port, peer_id: String(id).repeat(20) });
    const tooMany = /only 2 clients at a time/;
    await change({ site: { peersPerContent: 2 } });
    const replies = [1, 2, 3].map((port) => send(client(port)));
    await cluster.settle();
    assert.deepEqual(
      replies.map(({ text }) => tooMany.test(text)),
      [false, false, true],
    );
    cluster.elect(cluster.instances[2]);
    assert.match(await ask(client(3)), tooMany);
    assert.match(await ask({ ...client(3), info_hash: 'b'.repeat(20) }), ANSWERED);
    assert.match(await ask(client(9, 1)), ANSWERED, 'the same client at another address');
    assert.match(await ask(client(2, 7)), ANSWERED, 'a client that has crashed and returns with another peer ID');
    await ask({ ...client(9, 1), event: 'stopped' });
    assert.match(await ask(client(3)), ANSWERED);
    assert.match(await ask(client(4)), tooMany);
    await cluster.pass(1_201_000);
    assert.match(await ask(client(4)), ANSWERED, 'silent clients lose their places');
    await change({ users: [{ id: 'ann', peersPerContent: 1 }] });
    assert.match(await ask(client(5)), /only 1 client at a time/);
  });

  it('refuses a whole change that would give two users one passkey, and lets users swap theirs', async (t) => {
    const { cluster, change } = await privateCluster(t);
    const bob = { id: 'bob', keyHash: hashPasskey(OTHER_KEY) };
    const { users } = cluster.instances[2].state;
    await assert.rejects(change({ users: [bob, { ...ann, id: 'cy' }] }), { code: 'PASSKEY_TAKEN' });
    await assert.rejects(change({ users: [bob, { ...bob, id: 'cy' }] }), { code: 'PASSKEY_TAKEN' });
    assert.equal(users.size, 1);
    const both = await Promise.allSettled([change({ users: [bob] }), change({ users: [{ ...bob, id: 'cy' }] })]);
    assert.deepEqual(
      both.map(({ status }) => status),
      ['fulfilled', 'rejected'],
    );
    await change({
      users: [
        { ...ann, id: 'bob' },
        { ...bob, id: 'ann' },
      ],
    });
    assert.deepEqual([users.ownerOf(ann.keyHash)?.id, users.ownerOf(bob.keyHash)?.id], ['bob', 'ann']);
  });

  it('gathers the announces of a few turns of the event loop in one batch, but not without end', async (t) => {
    const { cluster } = await privateCluster(t);
    const { groups } = cluster.instances[0].service;
    const before = groups.proposed;
    const proposed = [];
    for (let turn = 0; turn < 5; turn++) {
      groups.writer.admissionMode(0);
      groups.sendSoon();
      await nextTurn();
      proposed.push(groups.proposed - before);
    }
    assert.deepEqual(proposed, [0, 0, 0, 1, 1]);
  });

  it('gives no user more than a part of a batch', async (t) => {
    const { cluster, change, send } = await privateCluster(t);
    await change({ users: [{ id: 'bob', keyHash: hashPasskey(OTHER_KEY) }] });
    const flood = Array.from({ length: 600 }, (_, at) => send({ port: at + 1 }));
    const other = send({ passkey: OTHER_KEY, port: 999 });
    await cluster.settle();
    assert.ok(flood.some(({ text }) => /overloaded/.test(text)));
    assert.match(other.text, ANSWERED);
  });
});

it('an instance that must be private neither answers nor forwards while its cluster is open', async (t) => {
  const { cluster, slave, change, send } = await privateCluster(t);
  await change({ site: { isPrivate: false } });
  slave.state.users.isRequired = true;
  const reply = send({ passkey: '' });
  slave.socket.arrive(cluster.announce(1));
  await cluster.pass(3_000);
  await cluster.settle();
  assert.match(reply.text, /^503/);
  assert.deepEqual([slave.replies, slave.state.table.peers], [[], 0]);
});

it('below its feature level, a change is refused if a member may be old, and otherwise only delayed', () => {
  const codeOf = (...levels: (number | undefined)[]) => {
    const members = levels.map((supportedLevel) => otherMember({ supportedLevel }));
    const problem = levelProblem({ featureLevel: 5, master: 'one', members } as never, 6);
    return (problem as { code?: string }).code;
  };
  assert.deepEqual([codeOf(6, 5), codeOf(6, undefined), codeOf(6, 6)], ['OLD_MEMBERS', 'OLD_MEMBERS', 'NOT_MASTER']);
});
