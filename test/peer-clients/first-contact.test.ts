import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, type TestContext, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { parseInfoHash } from '../../src/bittorrent/info-hash.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { missingForLan } from '../network/lan.ts';
import { aria2 } from './aria2.ts';
import { file, writeContent } from './contents.ts';
import { deluge } from './deluge.ts';
import { libtorrent, startLibtorrent } from './libtorrent.ts';
import type { ClientOptions, OtherProgram } from './other-client.ts';
import { assertSame, completes, writes } from './outcome.ts';
import { type HostName, Place } from './place.ts';
import { qbittorrent } from './qbittorrent.ts';
import { get, leave, share } from './swarmkeeper.ts';
import { makeTorrents } from './torrents.ts';
import { transmission } from './transmission.ts';
import { webtorrent } from './webtorrent.ts';

/** All clients that support local discovery, and how to turn it on where it is off by default. */
const PROGRAMS: readonly (readonly [OtherProgram, ClientOptions])[] = [
  [aria2, { localDiscovery: true }],
  [deluge, {}],
  [libtorrent, {}],
  [qbittorrent, {}],
  [transmission, { localDiscovery: true }],
  [webtorrent, {}],
];
const BYTES = 100_000;
/** Prints what peers announce in the network. */
const LISTENER = `
  const group = '239.192.152.143';
  const socket = require('node:dgram').createSocket({ type: 'udp4', reuseAddr: true });
  socket.on('message', (datagram) => console.log(JSON.stringify({ text: String(datagram) })));
  socket.bind(6771, group, () => {
    socket.addMembership(group, process.argv[1]);
    console.log('{}');
  });`;

describe('peers meet', { skip: missingForLan(), concurrency: 8 }, () => {
  let place: Place;
  before(async () => {
    place = await Place.open();
  });
  after(() => place?.[Symbol.asyncDispose]());

  /** Shares a file without any tracker. */
  async function shareAlone(t: TestContext, host: HostName, ...args: string[]) {
    const room = await place.room();
    const path = await writeContent(join(room, 'shared'), file('neighbours', BYTES));
    const { process, shared } = await share(t, place, host, [path], ...place.noCluster, ...args);
    return { room, process, shared };
  }

  for (const [program, options] of PROGRAMS) {
    test(`${program.name} finds a share in its network without a tracker`, { skip: program.missing() }, async (t) => {
      const { room, process, shared } = await shareAlone(t, 'a');
      const [{ sha1, torrent }] = shared;
      const client = await program.start(await place.seat(t, 'b'), options);
      const folder = join(room, 'fetched');
      await client.add({ sha1, source: { torrent }, folder });
      await completes(client, shared);
      await writes(join(room, 'shared'), folder, program);
      await leave(process);
    });
  }

  test('a get finds libtorrent in its network without a tracker', { skip: libtorrent.missing() }, async (t) => {
    const room = await place.room();
    const folder = join(room, 'shared');
    const path = await writeContent(folder, file('seeded by libtorrent', BYTES));
    // Without any tracker in the link, the get would give up after a few seconds.
    const trackers = ['udp://192.0.2.1:9/announce'];
    const [{ sha1, torrent, magnet }] = await makeTorrents([path], { folder: room, trackers });
    const client = await startLibtorrent(await place.seat(t, 'c'), { localDiscovery: true });
    await client.add({ sha1, source: { torrent }, folder });
    await completes(client, [{ sha1 }]);
    const getting = get(t, place, 'd', join(room, 'got'), [magnet], ...place.noCluster);
    await getting.done();
    await assertSame(folder, join(room, 'got'));
    await leave(getting.process);
  });

  test('also over IPv6', { skip: libtorrent.missing() }, async (t) => {
    for (const [i, host] of (['e', 'f'] as const).entries()) {
      place.configure(host, 'addr', 'add', `fd00:69::${i + 1}/64`, 'dev', 'eth0', 'nodad');
    }
    const { room, process, shared } = await shareAlone(t, 'e', '--host', 'fd00:69::1');
    const [{ sha1, torrent }] = shared;
    const seat = await place.seat(t, 'f');
    const settings = { listen_interfaces: `[fd00:69::2]:${seat.port}` };
    const client = await startLibtorrent(seat, { localDiscovery: true }, settings);
    await client.add({ sha1, source: { torrent }, folder: join(room, 'fetched') });
    await completes(client, shared);
    await leave(process);
  });

  test('but not through local discovery if it is off or the torrent is private', async (t) => {
    const off = await shareAlone(t, 'a', '--no-local-discovery');
    const secret = await shareAlone(t, 'a', '--private', '--announce', 'udp://192.0.2.1:9/announce');
    const open = await shareAlone(t, 'a');
    const listener = (await place.seat(t, 'b')).run(process.execPath, ['-e', LISTENER, place.address('b')]);
    await listener.until('it listens', () => listener.jsonLines.length > 0);
    const heard = (sha1: string) => listener.stdout.includes(sha1);
    // The share announces again when its address changes.
    place.configure('a', 'addr', 'add', '10.69.0.200/24', 'dev', 'eth0');
    await waitFor('the announce', () => heard(open.shared[0].sha1));
    for (const { shared } of [off, secret]) assert.ok(!heard(shared[0].sha1));
    for (const each of [off, secret, open]) await leave(each.process);
  });

  test('through a tracker that multicast does not reach', async (t) => {
    const room = await place.room();
    await place.dropMulticast('f');
    const path = await writeContent(join(room, 'shared'), file('without multicast', BYTES));
    const seeders = async (sha1: string) => (await place.api.content(parseInfoHash(sha1)))?.seeders;
    const byBroadcast = await share(t, place, 'f', [path]);
    const [{ sha1 }] = byBroadcast.shared;
    await waitFor('the tracker to list it', async () => (await seeders(sha1)) === 1);
    await leave(byBroadcast.process);

    // Nobody listens to this group and its port, so only the memory of the last run helps.
    const alone = [...place.noCluster, '--data', join(room, 'data')];
    const named = await share(t, place, 'f', [path], ...alone, '--tracker', place.tracker);
    await waitFor('the tracker to list it', async () => (await seeders(sha1)) === 1);
    await leave(named.process);
    const remembering = await share(t, place, 'f', [path], ...alone);
    await waitFor('the tracker to list it', async () => (await seeders(sha1)) === 1);
    await leave(remembering.process);
  });

  test('immediately after the address of a share has changed', async (t) => {
    const room = await place.room();
    const path = await writeContent(join(room, 'shared'), file('moving', BYTES));
    const { process, shared } = await share(t, place, 'e', [path]);
    const become = (from: string, to: string) => {
      place.configure('e', 'addr', 'del', `${from}/24`, 'dev', 'eth0');
      place.configure('e', 'addr', 'add', `${to}/24`, 'dev', 'eth0');
    };
    const before = place.address('e');
    const next = '10.69.0.201';
    become(before, next);
    t.after(() => become(next, before));
    const listed = async () => (await place.api.content(parseInfoHash(shared[0].sha1)))?.peers ?? [];
    await waitFor('the tracker to know it', async () => (await listed()).some(({ host }) => host === next));
    await process.until('it reports the new address', () =>
      process.jsonLines.some(({ event, addresses }) => event === 'moved' && isDeepStrictEqual(addresses, [next])),
    );
    await leave(process);
  });
});
