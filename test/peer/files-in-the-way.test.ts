import assert from 'node:assert/strict';
import { link, mkdir, readdir, readFile, rename, writeFile } from 'node:fs/promises';
import { after, describe, test } from 'node:test';
import { parseInfoHash } from '../../src/bittorrent/info-hash.ts';
import { announceContents } from '../harness/announce-contents.ts';
import { startCluster } from '../harness/start-cluster.ts';
import type { SwarmkeeperProcess } from '../harness/start-swarmkeeper.ts';
import { formatGroup, testNetwork } from '../harness/test-network.ts';
import { startSeeder } from './seeder.ts';
import { doneOf, type Seeding, Stage } from './stage.ts';

const KIB = 1024;
const MINE = 'my own notes';

const cluster = await startCluster({ instances: 1 });
after(() => cluster[Symbol.asyncDispose]());
const seed = await startSeeder(cluster);

const get = (stage: Stage, what: string, ...args: string[]) =>
  stage.run('get', what, '-o', stage.path('out'), '--no-seed', ...args);

/** Checks that the command failed because a file is in the way, with a message that says what to do. */
async function assertInTheWay(process: SwarmkeeperProcess, message: RegExp): Promise<void> {
  const { code, stdout, stderr } = await process.ended();
  assert.equal(code, 1, stdout + stderr);
  assert.match(stderr, message);
  const paused = process.jsonLines.find(({ event }) => event === 'paused');
  assert.deepEqual([paused?.code, process.jsonLines.at(-1)?.event], ['FILE_EXISTS', 'error'], stdout);
}

describe('files in the way', { concurrency: 2 }, () => {
  test("a user's file is replaced only with --overwrite, and even then its other hard links stay unchanged", async (t) => {
    const stage = await Stage.open(t, cluster);
    await stage.write('own-notes.txt', 100 * KIB);
    await seed(stage.path('own-notes.txt'));
    await mkdir(stage.path('out'));
    await writeFile(stage.path('out/own-notes.txt'), MINE);
    await link(stage.path('out/own-notes.txt'), stage.path('backup'));
    const reason = /own-notes\.txt already exists and is not part of this download; .*--overwrite, or .*-o/;
    await assertInTheWay(get(stage, 'own-notes.txt'), reason);
    // A second attempt must fail as well.
    await assertInTheWay(get(stage, 'own-notes.txt'), reason);
    assert.equal(await readFile(stage.path('out/own-notes.txt'), 'utf8'), MINE);
    doneOf(await get(stage, 'own-notes.txt', '--overwrite').ended());
    await stage.assertSame('own-notes.txt', 'out/own-notes.txt');
    assert.equal(await readFile(stage.path('backup'), 'utf8'), MINE);
  });

  test("a user's file in a folder of the same name is not replaced either, and nothing else is written there", async (t) => {
    const stage = await Stage.open(t, cluster);
    await stage.write('own-project/new', 100 * KIB);
    await stage.write('own-project/src/main.c', 100);
    await seed(stage.path('own-project'));
    await mkdir(stage.path('out/own-project/src'), { recursive: true });
    await writeFile(stage.path('out/own-project/src/main.c'), MINE);
    await assertInTheWay(get(stage, 'own-project'), /own-project\/src\/main\.c already exists/);
    assert.deepEqual(await readdir(stage.path('out/own-project')), ['src']);
    assert.equal(await readFile(stage.path('out/own-project/src/main.c'), 'utf8'), MINE);
  });

  test('a download folder that cannot exist is refused before anything is known about the content', async (t) => {
    const stage = await Stage.open(t, cluster);
    await writeFile(stage.path('out'), MINE);
    const unknown = `magnet:?xt=urn:btih:${'0123456789'.repeat(4)}`;
    for (const folder of ['out', 'out/inside']) {
      const { code, stderr } = await stage.run('get', unknown, '-o', stage.path(folder)).ended();
      assert.equal(code, 1, stderr);
      assert.match(stderr, /\/out is not a folder; give -o the folder to download to/);
    }
    assert.equal(await readFile(stage.path('out'), 'utf8'), MINE);
  });

  test('contents with the same name are saved side by side, even a file and a folder', async (t) => {
    const stage = await Stage.open(t, cluster);
    await stage.write('a/same.txt', 90 * KIB);
    await stage.write('b/same.txt', 80 * KIB);
    await stage.write('c/same.txt/inside', 70 * KIB);
    const paths = ['a/same.txt', 'b/same.txt', 'c/same.txt'];
    const { shared } = await stage.share(...paths.map((path) => stage.path(path)));
    const sha1 = (size: number) => shared.find((each) => each.size === size * KIB)!.sha1;
    const two = await stage.run('get', sha1(90), sha1(80), '-o', stage.path('out'), '--no-seed').ended();
    assert.equal(two.code, 0, two.stderr);
    doneOf(await get(stage, sha1(70)).ended());
    // Each content is complete and has kept its name, so nothing is downloaded.
    const again = await stage.getAll([90, 80, 70].map(sha1), 'out');
    for (const { fetched } of again) assert.equal(fetched, 0);
    const places = new Map(again.map((done) => [done.sha1, done.path]));
    assert.deepEqual(new Set(places.values()).size, 3);
    const out = (size: number) => places.get(sha1(size))!.slice(stage.folder.length);
    await stage.assertSame('a/same.txt', out(90));
    await stage.assertSame('b/same.txt', out(80));
    await stage.assertSame('c/same.txt', out(70));
    assert.equal(out(70), '/out/same.txt (2)');
  });

  test('a download gets a hidden name only if the user asked for exactly that name', async (t) => {
    const stage = await Stage.open(t, cluster);
    await stage.write('.profile-of-theirs', 50 * KIB);
    const { shared } = await stage.share(stage.path('.profile-of-theirs'));
    // With a sha1, the user has not asked for the hidden name.
    const [{ sha1, torrent }] = shared;
    assert.match(doneOf(await get(stage, sha1).ended()).path, /\/out\/_profile-of-theirs$/);
    const elsewhere = (...args: string[]) => stage.run('get', '--no-seed', ...args);
    assert.match(doneOf(await elsewhere(torrent, '-o', stage.path('file')).ended()).path, /\/_profile-of-theirs$/);
    await stage.get('.profile-of-theirs', 'asked');
    await stage.assertSame('.profile-of-theirs', 'asked/.profile-of-theirs');
  });

  test('a download that was requested by name is saved under that name, even if its torrent has another one', async (t) => {
    const stage = await Stage.open(t, cluster);
    await stage.write('.install.sh', 40 * KIB);
    // Get the sha1 of the file before the cluster knows the content.
    const alone = stage.run('share', stage.path('.install.sh'), '--group', formatGroup(testNetwork().group));
    const line = await alone.until('it is shared', () => alone.jsonLines.find(({ event }) => event === 'seeding'));
    const { sha1, size } = line as unknown as Seeding;
    alone.kill('SIGINT');
    await alone.ended();
    const { clientPort } = await cluster.master();
    await announceContents(clientPort, [{ infoHash: parseInfoHash(sha1), name: 'holiday.jpg', size }]);
    await stage.share(stage.path('.install.sh'));
    assert.match(doneOf(await get(stage, 'holiday.jpg').ended()).path, /\/out\/holiday\.jpg$/);
    assert.deepEqual(await readdir(stage.path('out')), ['holiday.jpg']);
  });

  test('a download does not resume into a file that the user has replaced with their own', async (t) => {
    const stage = await Stage.open(t, cluster);
    await stage.write('replaced/big', 8 * KIB * KIB);
    await stage.write('replaced/small', 100);
    await seed(stage.path('replaced'));
    const first = get(stage, 'replaced', '--download-rate', '512');
    await first.until('a part is downloaded', () => Number(first.jsonLines.at(-1)?.bytes) > 0);
    first.kill('SIGKILL');
    await first.ended();
    await mkdir(stage.path('out/replaced'), { recursive: true });
    await writeFile(stage.path('mine'), MINE);
    await rename(stage.path('mine'), stage.path('out/replaced/small'));
    await assertInTheWay(get(stage, 'replaced'), /replaced\/small already exists/);
    assert.equal(await readFile(stage.path('out/replaced/small'), 'utf8'), MINE);
  });
});
