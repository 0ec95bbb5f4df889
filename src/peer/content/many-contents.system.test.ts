import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, readlinkSync, realpathSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it, type TestContext } from 'node:test';
import { testNetwork } from '../../../test/harness/test-network.ts';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { ThreadCalls } from '../../runtime/threads/thread-calls.ts';
import { Peer } from '../../sharing/items/peer.ts';
import { inProcessScope } from '../store/testing/in-process-machine.ts';
import { Candidates } from '../swarm/connecting/candidates.ts';
import { PeerContent } from './peer-content.ts';

const COUNT = 60;
const linuxOnly = { skip: process.platform !== 'linux' && 'needs /proc' };

async function openPeer(t: TestContext, dataFolder = temporaryFolder()): Promise<Peer> {
  const cluster = { group: testNetwork().group, interfaces: ['127.0.0.1'] };
  const scope = inProcessScope();
  const peer = await Peer.open({
    scope,
    dataFolder,
    cluster,
    host: '127.0.0.1',
    localDiscovery: false,
    remembers: true,
  });
  t.after(() => peer.close());
  return peer;
}

async function shareMany(peer: Peer, folder: string): Promise<void> {
  mkdirSync(folder);
  for (let i = 0; i < COUNT; i++) {
    writeFileSync(join(folder, `${i}`), randomBytes(1_000));
    await peer.paths.share(join(folder, `${i}`));
  }
}

function openFilesIn(folder: string): string[] {
  return readdirSync('/proc/self/fd').flatMap((fd) => {
    try {
      return [readlinkSync(`/proc/self/fd/${fd}`)].filter((path) => path.startsWith(folder));
    } catch {
      return [];
    }
  });
}

/** Waits until they are idle at the same time: one that is still active could wake another. */
async function untilIdle(...peers: Peer[]): Promise<void> {
  const watches = peers.map((peer) => peer.manager.contents.watch());
  await waitFor('all contents to be idle', () => watches.flatMap((watch) => [...watch.take()]).length === 0);
  for (const watch of watches) watch.end();
}

it(
  'contents from one peer take turns without polling, and then cost no tick and no open file',
  linuxOnly,
  async (t) => {
    const folder = realpathSync(temporaryFolder());
    const [seeder, leecher] = [await openPeer(t), await openPeer(t)];
    await shareMany(seeder, join(folder, 'source'));
    await untilIdle(seeder);

    const looks = t.mock.method(Candidates.prototype, 'next');
    const peers = [{ host: '127.0.0.1', port: seeder.port }];
    const beganMs = performance.now();
    const got = await Promise.all(
      seeder.contents.all.map(({ infoHash }) =>
        leecher.contents.download({ infoHash, trackers: [], peers }, { folder: join(folder, 'out') }),
      ),
    );
    await waitFor('all downloads', () => got.every(({ state }) => state === 'seeding'));
    // Each content also looks twice a second. Waking all of them after each handshake would add about COUNT looks to each.
    const timed = (2 * (performance.now() - beganMs)) / 1_000;
    assert.ok(looks.mock.callCount() < COUNT * (20 + timed), `${looks.mock.callCount()} looks for a peer`);
    const received = got.reduce((sum, content) => sum + content.progress().downloaded, 0);
    assert.equal(leecher.manager.traffic.downMeter.total, received);
    for (let i = 0; i < COUNT; i++) {
      assert.deepEqual(readFileSync(join(folder, 'out', `${i}`)), readFileSync(join(folder, 'source', `${i}`)));
    }

    // They find out now, rather than after a pause, that the seeder needs nothing from them.
    for (const content of got) content.moved();
    await untilIdle(seeder, leecher);
    await waitFor('all files to be closed', () => openFilesIn(folder).length === 0);
    const ticks = t.mock.method(PeerContent.prototype, 'tick');
    got[0].wake();
    await untilIdle(leecher);
    assert.deepEqual(new Set(ticks.mock.calls.map((call) => call.this)), new Set([got[0]]));
  },
);

it('a restart takes one call and no write for each unchanged content', async (t) => {
  const [folder, data] = [temporaryFolder(), temporaryFolder()];
  const calls = t.mock.method(ThreadCalls.prototype, 'call');
  const first = await openPeer(t, data);
  await shareMany(first, join(folder, 'source'));
  await first.close();

  const written = () => statSync(join(data, 'peer.db'), { bigint: true }).mtimeNs;
  const before = written();
  calls.mock.resetCalls();
  const second = await openPeer(t, data);
  await waitFor('all to seed', () => second.contents.all.filter(({ state }) => state === 'seeding').length === COUNT);
  const names = calls.mock.calls.map(({ arguments: [name] }) => name);
  assert.deepEqual(names.sort(), ['contents', 'entries', ...Array(COUNT).fill('open')]);
  assert.deepEqual([written(), statSync(join(data, 'peer.db-wal')).size], [before, 0]);
  // The stop saves their time spent seeding.
  await second.close();
  assert.equal(calls.mock.calls.filter(({ arguments: [name] }) => name === 'saveSeeding').length, 1);
});
