import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { inSoak, scaled } from '../../src/runtime/testing/variants.ts';
import { missingForLan } from '../network/lan.ts';
import { aria2 } from './aria2.ts';
import { digest, PIECE_BYTES, writeContent } from './contents.ts';
import { deluge } from './deluge.ts';
import { libtorrent } from './libtorrent.ts';
import type { CommonOptions, OtherClient, OtherProgram } from './other-client.ts';
import { completes, writes } from './outcome.ts';
import { type HostName, Place } from './place.ts';
import { qbittorrent } from './qbittorrent.ts';
import { rtorrent } from './rtorrent.ts';
import { get, leave, type Shared, share } from './swarmkeeper.ts';
import { transmission } from './transmission.ts';
import { webtorrent } from './webtorrent.ts';

/** Every client has its own host, because some of them accept only one connection from each address. */
const CLIENTS = {
  c: aria2,
  d: deluge,
  e: libtorrent,
  f: qbittorrent,
  g: rtorrent,
  h: transmission,
  i: webtorrent,
} as const satisfies Partial<Record<HostName, OtherProgram>>;
type ClientHost = keyof typeof CLIENTS;
const CLIENT_HOSTS = Object.keys(CLIENTS) as ClientHost[];

const BYTES = scaled({ usual: 8, soak: 96 }) * PIECE_BYTES + 1;
const REQUIRE_ENCRYPTION = ['--encryption', 'require'];

/** What differs from the default settings. */
interface Settings {
  readonly name: string;
  /** Arguments of our commands. */
  readonly ours: readonly string[];
  readonly theirs: CommonOptions;
  readonly clients: readonly OtherProgram[];
}

/** Deluge and qBittorrent leave encryption and uTP to libtorrent. */
const ENGINES = [aria2, libtorrent, rtorrent, transmission, webtorrent, ...inSoak(deluge, qbittorrent)];

const SETTINGS: readonly Settings[] = [
  { name: 'with default settings', ours: [], theirs: {}, clients: Object.values(CLIENTS) },
  { name: 'if the client requires encryption', ours: [], theirs: { insistsOnEncryption: true }, clients: ENGINES },
  { name: 'if our peer requires encryption', ours: REQUIRE_ENCRYPTION, theirs: {}, clients: ENGINES },
  {
    name: 'if our peer uses only uTP',
    ours: ['--transport', 'utp'],
    theirs: {},
    clients: ENGINES.filter(({ supportsUtp }) => supportsUtp),
  },
];

describe('files and folders travel in both directions', {
  skip: missingForLan(),
  concurrency: scaled({ usual: 4, soak: 2 }),
}, () => {
  let place: Place;
  before(async () => {
    place = await Place.open();
    // These clients find the share only through the tracker. They also find the get by local discovery.
    await place.separate('a', CLIENT_HOSTS);
  });
  after(() => place?.[Symbol.asyncDispose]());

  // One share and one get serve all clients. Each client has its own contents, so none can help another.
  for (const { name, ours, theirs, clients } of SETTINGS) {
    test(name, { concurrency: true }, async (t) => {
      const room = await place.room();
      const hosts = CLIENT_HOSTS.filter((host) => clients.includes(CLIENTS[host]));
      const present = hosts.filter((host) => !CLIENTS[host].missing());
      if (present.length === 0) return t.skip('none of the clients is installed');
      const eachClient = (
        some: ClientHost[],
        what: (client: string) => string,
        check: (host: ClientHost) => Promise<void>,
      ) =>
        Promise.all(
          some.map((host) => t.test(what(CLIENTS[host].name), { skip: CLIENTS[host].missing() }, () => check(host))),
        );

      const had = (host: ClientHost) => join(room, 'shared', host);
      const paths = await Promise.all(
        present.flatMap((host) => [
          writeContent(had(host), {
            name: `${host} ${name} by torrent`,
            files: { 'one byte': 1, 'deep/file': BYTES },
          }),
          writeContent(had(host), { name: `${host} ${name} by magnet`, files: { '': BYTES } }),
        ]),
      );
      const sharing = await share(t, place, 'a', paths, '--announce', place.announceUrl('udp'), ...ours);
      const contentsOf = (host: ClientHost) => sharing.shared.filter(({ name }) => name.startsWith(`${host} `));
      const seeding: Shared[] = [];
      const running = new Map<ClientHost, OtherClient>();
      // A client that cannot connect at first tries again only after 15 minutes or more, so its test would fail.
      const download = async (host: ClientHost) => {
        const client = await CLIENTS[host].start(await place.seat(t, host), theirs);
        running.set(host, client);
        const folder = join(room, 'fetched', host);
        for (const each of contentsOf(host)) await client.add({ sha1: each.sha1, source: sourceOf(each), folder });
        await completes(client, contentsOf(host));
        await writes(had(host), folder, CLIENTS[host]);
        seeding.push(...contentsOf(host));
      };
      // A complete WebTorrent keeps reconnecting to other seeders, with a costly handshake. So it starts last, and ends early.
      const first = hosts.filter((host) => CLIENTS[host] !== webtorrent);
      const last = hosts.filter((host) => CLIENTS[host] === webtorrent);
      for (const some of [first, last])
        await eachClient(some, (client) => `${client} downloads from a share`, download);
      await leave(sharing.process);

      const got = join(room, 'got');
      const what = seeding.map(sourceOf).map((source) => source.magnet ?? source.torrent);
      const getting = get(t, place, 'b', got, what, ...place.noCluster, ...ours);
      await eachClient(
        hosts,
        (client) => `a get downloads from ${client}`,
        async (host) => {
          assert.ok(seeding.includes(contentsOf(host)[0]), 'the client has nothing to upload');
          for (const { sha1 } of contentsOf(host)) await getting.has(sha1);
          await running.get(host)!.process[Symbol.asyncDispose]();
        },
      );
      const all = await Promise.all(present.map((host) => digest(had(host))));
      assert.deepEqual(await digest(got), Object.assign({}, ...all));
      await leave(getting.process);
    });
  }
});

function sourceOf({ name, torrent, magnet }: Shared) {
  return name.endsWith('magnet') ? { magnet } : { torrent };
}
