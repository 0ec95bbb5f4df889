import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { DownloadsSchema, TorrentSchema } from '../../src/api/catalogue-schemas.ts';
import { ClusterSchema } from '../../src/api/schemas.ts';
import { parseMagnet } from '../../src/bittorrent/magnet.ts';
import { scaled } from '../../src/runtime/testing/variants.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { slowly } from '../clients/slowly.ts';
import { otherUserMissing } from '../harness/other-user.ts';
import { missingPrograms } from '../harness/programs.ts';
import { temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { Lan, missingForLan } from '../network/lan.ts';
import { Terminals } from '../network/terminals.ts';
import { libtorrent } from '../peer-clients/libtorrent.ts';
import { type LinkKind, VISITORS, type Visitor, Visitors } from './visitors.ts';

const MACHINES = ['one', 'two', 'three'];
const [PUBLISHER, ...FOLLOWERS] = MACHINES;
/** At the third cut, both remaining seeders have been restarted. */
const VICTIMS = scaled({ usual: MACHINES.slice(0, 2), soak: MACHINES });
/** One row for each power cut. */
const LINKS: Record<Visitor, LinkKind>[] = [
  { libtorrent: 'Magnet link', transmission: 'Torrent file', aria2: 'Torrent file' },
  { libtorrent: 'Torrent file', transmission: 'Magnet link', aria2: 'Magnet link' },
  { libtorrent: 'Magnet link', transmission: 'Torrent file', aria2: 'Torrent file' },
];
const skip =
  otherUserMissing ||
  missingForLan() ||
  missingPrograms('aria2c', 'curl', 'transmission-daemon') ||
  libtorrent.missing();

const today = () => new Date().toISOString().slice(0, 10);

test('strangers get a release whichever machine has no power, and each download counts once', { skip }, async () => {
  await using folder = await temporaryFolder();
  await using lan = await Lan.open([...MACHINES, ...VISITORS]);
  Visitors.moveOutside(lan, MACHINES);
  await using machines = new Terminals(folder.path, lan);
  const urlOf = (name: string, path: string) => `http://${lan.host(name).address}:6969${path}`;
  // A connection that stayed open would hang after a power cut.
  const ask = async (name: string, path: string) =>
    await (await fetch(urlOf(name, `/api/v1/${path}`), { headers: { connection: 'close' } })).json();
  const clusterAt = async (name: string) => ClusterSchema.parse(await ask(name, 'cluster'));

  const boot = async (name: string, options = '') => {
    const up = machines.start(name, `swarmkeeper up --lan ${options}`);
    const peer = machines.start(name, 'swarmkeeper peer --json');
    await up.until('the instance runs', () => up.stdout.includes('Press Ctrl-C'));
    await peer.printed('the peer runs', ({ event }) => event === 'listening');
  };
  const allVote = () =>
    waitFor('three living voters on each machine', async () => {
      const clusters = await Promise.all(MACHINES.map(clusterAt));
      return clusters.every(({ members }) => members.filter(({ alive, voter }) => alive && voter).length === 3);
    });
  await boot(PUBLISHER);
  for (const name of FOLLOWERS) {
    await machines.run(PUBLISHER, `scp .local/share/swarmkeeper/swarmkeeper/cluster.key ${lan.host(name).address}:`);
  }
  const joining = `--member ${lan.host(PUBLISHER).address}:6968 --key-file cluster.key`;
  await Promise.all(FOLLOWERS.map((name) => boot(name, joining)));
  await allVote();

  const firstDay = today();
  const follow = `swarmkeeper get --feed ${urlOf(PUBLISHER, '/torrents/feed.xml')} -o seeds --background`;
  await Promise.all(FOLLOWERS.map((name) => machines.run(name, follow)));
  await machines.run(PUBLISHER, 'head -c 1M /dev/urandom > release.iso');
  const published = await machines.run(PUBLISHER, 'swarmkeeper publish release.iso --wait-for 2');
  const sha1 = /^ {2}sha1 +(\w{40})$/m.exec(published)?.[1] ?? assert.fail(published);
  const release = { sha1, original: join(folder.path, 'original') };
  mkdirSync(release.original);
  writeFileSync(join(release.original, 'release.iso'), machines.read(PUBLISHER, 'release.iso'));

  let downloads = FOLLOWERS.length;
  const assertCounts = async (name: string) => {
    const torrent = await waitFor(`${downloads} downloads at ${name}`, async () => {
      const found = TorrentSchema.parse(await ask(name, `torrents/${sha1}`));
      if (found.downloads < downloads) throw new Error(`it has counted ${found.downloads}`);
      return found;
    });
    const { days } = DownloadsSchema.parse(await ask(name, `downloads?sha1=${sha1}`));
    const ofDays = days.reduce((sum, day) => sum + day.downloads, 0);
    assert.deepEqual([torrent.downloads, torrent.recentDownloads, ofDays], [downloads, downloads, downloads], name);
    for (const { day } of days) assert.ok(day >= firstDay && day <= today(), `${name} has downloads on ${day}`);
  };
  await Promise.all(MACHINES.map(assertCounts));

  for (const [round, victim] of VICTIMS.entries()) {
    const living = MACHINES.filter((name) => name !== victim);
    const page = urlOf(living[round % living.length], '/torrents/');
    await using visitors = new Visitors(lan, folder.path);
    assert.equal(await visitors.status('aria2', urlOf(victim, '/api/v1/cluster')), 401, 'the visitors are strangers');

    await machines.cutPower(victim);
    // Otherwise aria2 would first wait for the dead instance.
    const namesVictimLast = async () => {
      const { trackers } = parseMagnet(await visitors.link('aria2', page, 'Magnet link'));
      return trackers.slice(-2).every((url) => new URL(url).hostname === lan.host(victim).address);
    };
    await waitFor(`the page to name ${victim} last`, slowly(namesVictimLast));
    await Promise.all(VISITORS.map((visitor) => visitors.download(visitor, page, LINKS[round][visitor], release)));
    downloads += VISITORS.length;
    await Promise.all(living.map(assertCounts));

    await lan.heal();
    await boot(victim);
    await allVote();
    await Promise.all(MACHINES.map(assertCounts));
  }
});
