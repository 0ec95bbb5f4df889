import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, type TestContext, test } from 'node:test';
import type { Torrent } from '../../src/api/catalogue-schemas.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { secondHashOf } from '../../src/tracker/base/catalogue.ts';
import { madeUpTorrent } from '../harness/made-up-torrent.ts';
import { missingForLan } from '../network/lan.ts';
import { type Content, file, PIECE_BYTES, writeContent } from '../peer-clients/contents.ts';
import { libtorrent, startLibtorrent } from '../peer-clients/libtorrent.ts';
import { TRACKERS_ONLY } from '../peer-clients/other-client.ts';
import { completes, writes } from '../peer-clients/outcome.ts';
import { type HostName, Place } from '../peer-clients/place.ts';
import { qbittorrent } from '../peer-clients/qbittorrent.ts';
import { type MakeOptions, writeTorrents } from '../peer-clients/torrents.ts';
import { CatalogueApi } from './catalogue-api.ts';

const CONTENTS: readonly Content[] = [
  file('Käse & 音楽.iso', 3 * PIECE_BYTES + 1),
  { name: 'folder', files: { 'a.bin': PIECE_BYTES + 1, 'b/empty': 0, 'b/one byte': 1, 'c.bin': 100_000 } },
];

describe('a tracker that admits only what is published', {
  skip: missingForLan() || libtorrent.missing(),
  concurrency: 3,
}, () => {
  let place: Place;
  let api: CatalogueApi;
  before(async () => {
    place = await Place.open();
    const { origin, hostname, port } = new URL(place.announceUrl('http'));
    api = new CatalogueApi({ url: origin, host: hostname, clientPort: Number(port) });
    // An instance gives its token only to its own machine.
    const token = (await readFile(join(place.folder, 'tracker/operator.token'), 'utf8')).trim();
    api.token = async () => token;
    await api.setAdmissionMode('allow');
  });
  after(() => place?.[Symbol.asyncDispose]());

  /** Starts libtorrent, and waits until it has all the torrents in the folder. */
  async function have(t: TestContext, host: HostName, torrents: Torrent[], folder: string, by: 'file' | 'magnet') {
    const seat = await place.seat(t, host);
    const client = await startLibtorrent(seat, TRACKERS_ONLY);
    for (const { sha1, magnet, url } of torrents) {
      const torrent = join(seat.homeFolder, `${sha1}.torrent`);
      await writeFile(torrent, await (await fetch(url)).bytes());
      await client.add({ sha1, source: by === 'file' ? { torrent } : { magnet }, folder });
    }
    await completes(client, torrents);
    return client;
  }

  /** Waits until the tracker has this many seeders under each hash. By then it has seen every report of a download. */
  async function seededBy(seeders: number, torrents: Torrent[]): Promise<void> {
    for (const hash of torrents.flatMap((torrent) => [torrent.sha1, secondHashOf(torrent) ?? []].flat())) {
      await waitFor(`${seeders} seeders of ${hash}`, async () => (await place.counts(hash)).seeders === seeders);
    }
  }

  /** Lets libtorrent make torrents without trackers, publishes them, and seeds the files that the tracker serves. */
  async function release(t: TestContext, contents: readonly Content[], format: MakeOptions['format']) {
    const room = await place.room();
    const original = join(room, 'original');
    const paths = await Promise.all(contents.map((content) => writeContent(original, content)));
    const torrents: Torrent[] = [];
    for (const made of await writeTorrents(paths, { folder: room, trackers: [], format })) {
      torrents.push((await api.publish(await readFile(made))).torrent);
    }
    await have(t, 'a', torrents, original, 'file');
    await seededBy(1, torrents);
    return { room, original, torrents };
  }

  for (const format of ['hybrid', 'v2'] as const) {
    test(`libtorrent gets ${format} torrents by file and by magnet link, and each download counts once`, async (t) => {
      const { room, original, torrents } = await release(t, CONTENTS, format);
      const download = async (host: HostName, by: 'file' | 'magnet') => {
        const client = await have(t, host, torrents, join(room, by), by);
        await writes(original, join(room, by));
        for (const { sha1, sha256, name, size } of torrents) {
          assert.deepEqual({ v1: format === 'hybrid' ? sha1 : null, v2: sha256, name, size }, await client.facts(sha1));
        }
      };
      await Promise.all([download('b', 'file'), download('c', 'magnet')]);
      await seededBy(3, torrents);
      for (const { sha1, name } of torrents) {
        const ofDays = (await api.days(sha1)).reduce((sum, day) => sum + day.downloads, 0);
        assert.deepEqual([(await api.torrent(sha1)).downloads, ofDays], [2, 2], name);
      }
    });
  }

  test("qBittorrent's RSS downloader gets the release that matches a rule", {
    skip: qbittorrent.missing(),
  }, async (t) => {
    await api.publish(madeUpTorrent('stable.iso').file);
    const { room, original, torrents } = await release(t, [file('nightly <1> & ü.iso', 100_000)], 'v1');
    const seat = await place.seat(t, 'd');
    const client = await qbittorrent.start(seat, {});
    const call = async (method: string, fields: Record<string, string> = {}) => {
      const request = { method: 'POST', body: new URLSearchParams(fields), headers: { connection: 'close' } };
      const reply = await fetch(`http://${seat.host}:${seat.port + 1}/api/v2/${method}`, request);
      assert.equal(reply.status, 200, method);
      return await reply.text();
    };
    const url = `http://${place.tracker}/torrents/feed.xml`;
    const savePath = join(room, 'got');
    const rule = { enabled: true, mustContain: 'nightly', affectedFeeds: [url], savePath };
    const preferences = { rss_processing_enabled: true, rss_auto_downloading_enabled: true };
    await call('app/setPreferences', { json: JSON.stringify(preferences) });
    await call('rss/setRule', { ruleName: 'nightly', ruleDef: JSON.stringify(rule) });
    await call('rss/addFeed', { url, path: 'releases' });

    await completes(client, torrents);
    await writes(original, savePath);
    const added = JSON.parse(await call('torrents/info')).map(({ hash }) => hash);
    assert.deepEqual(added, [torrents[0].sha1]);
    const { releases } = JSON.parse(await call('rss/items', { withData: 'true' }));
    const titles = releases.articles.map(({ title }) => title);
    assert.ok(titles.includes('stable.iso') && titles.includes(torrents[0].name), titles.join());
  });
});
