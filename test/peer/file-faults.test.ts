import assert from 'node:assert/strict';
import { copyFile, mkdir, open, readFile, rm, stat, statfs, truncate, utimes, writeFile } from 'node:fs/promises';
import { after, describe, test } from 'node:test';
import { partPath } from '../../src/peer/store/testing/part-path.ts';
import { smallDisk } from '../../src/runtime/testing/storage-faults.ts';
import { inSoak } from '../../src/runtime/testing/variants.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { startCluster } from '../harness/start-cluster.ts';
import type { SwarmkeeperProcess } from '../harness/start-swarmkeeper.ts';
import { startSeeder } from './seeder.ts';
import { bytesOf, doneOf, SLOWLY, Stage, VERY_SLOWLY } from './stage.ts';

const MIB = 1024 * 1024;

const cluster = await startCluster({ instances: 1 });
after(() => cluster[Symbol.asyncDispose]());
const seed = await startSeeder(cluster);

/** Checks that the command failed with this error code and a message that says what to do. */
async function assertGaveUp(process: SwarmkeeperProcess, code: string, message: RegExp): Promise<void> {
  const ended = await process.ended();
  assert.equal(ended.code, 1, ended.stdout + ended.stderr);
  assert.match(ended.stderr, message);
  assert.equal(process.jsonLines.at(-1)?.code, code, ended.stdout);
}

// The tests mostly wait for programs to start, so several can run at a time.
describe('problems with files', { concurrency: 3 }, () => {
  test('a download to a full disk fails with a clear message, and resumes when there is space', async (t) => {
    const disk = smallDisk(t, '6m');
    if (!disk) return;
    const stage = await Stage.open(t, cluster);
    for (let i = 0; i < 40; i++) await stage.write(`too-big/${i}`, MIB / 4);
    const sha1 = await seed(stage.path('too-big'));
    const args = [sha1, '-o', disk.folder, '--no-seed'];
    const message = /too-big is incomplete: .*ENOSPC.*free space on the disk, then resume with the same command/;
    const usedBytes = async () => {
      const { blocks, bfree, bsize } = await statfs(disk.folder);
      return (blocks - bfree) * bsize;
    };
    await assertGaveUp(stage.run('get', ...args), 'PAUSED', message);
    assert.equal(await usedBytes(), 0);
    // Now it fits, but another program fills the disk meanwhile.
    disk.grow('12m');
    const slow = stage.run('get', ...args, ...SLOWLY);
    await waitFor('the first files', async () => (await usedBytes()) > MIB);
    await assert.rejects(writeFile(`${disk.folder}/other`, Buffer.alloc(12 * MIB)), { code: 'ENOSPC' });
    await assertGaveUp(slow, 'PAUSED', message);
    disk.grow('32m');
    const done = doneOf(await stage.run('get', ...args).ended());
    assert.ok(done.fetched < 10 * MIB, `everything was downloaded again: ${done.fetched} bytes`);
    await stage.assertSame('too-big', `../${disk.folder.split('/').at(-1)}/too-big`);
  });

  test('a download fails with a clear message if there is no space to store its progress', async (t) => {
    const disk = smallDisk(t, '48k');
    if (!disk) return;
    const stage = await Stage.open(t, cluster);
    await stage.write('forgotten', 1 * MIB);
    const sha1 = await seed(stage.path('forgotten'));
    const args = [sha1, '-o', stage.path('out'), '--no-seed', '--data', disk.folder];
    const ended = await stage.run('get', ...args).ended();
    assert.equal(ended.code, 1, ended.stdout);
    assert.match(ended.stderr, /peer\.db.*full.*free space/);
    disk.grow('4m');
    doneOf(await stage.run('get', ...args).ended());
    await stage.assertSame('forgotten', 'out/forgotten');
  });

  test('a download to a folder that cannot be written or created fails with a clear message', async (t) => {
    const disk = smallDisk(t, '4m');
    if (!disk) return;
    disk.readOnly();
    const stage = await Stage.open(t, cluster);
    await stage.write('written', 1 * MIB);
    await seed(stage.path('written'));
    const notAFolder = /written is not a folder; give -o the folder to download to/;
    const cases: [folder: string, code: string, message: RegExp][] = [
      [disk.folder, 'PAUSED', /read-only file system; make the folder writable for this user, or choose another/],
      [`${disk.folder}/new`, 'EROFS', /the disk is read-only; choose another place/],
      ['/proc/nothing', 'PAUSED', /\/proc\/nothing cannot be created; choose another/],
      [stage.path('written'), 'NOT_A_FOLDER', notAFolder],
      [stage.path('written/below'), 'NOT_A_FOLDER', notAFolder],
    ];
    await Promise.all(
      cases.map(([folder, code, message]) =>
        assertGaveUp(stage.run('get', 'written', '-o', folder, '--no-seed'), code, message),
      ),
    );
  });

  test('a download stops if one of its files is deleted, and the same command downloads that file again', async (t) => {
    const stage = await Stage.open(t, cluster);
    await stage.write('lost/big', 4 * MIB);
    await stage.write('lost/small', MIB / 8);
    const sha1 = await seed(stage.path('lost'));
    const args = ['lost', '-o', stage.path('out'), '--no-seed'];
    const get = stage.run('get', ...args, ...VERY_SLOWLY);
    await get.until('a part is downloaded', () => bytesOf(get) > MIB / 2);
    await rm(partPath(stage.path('out/lost/big'), sha1));
    await assertGaveUp(
      get,
      'PAUSED',
      /lost\/big\.\w+\.swarmkeeper-part was deleted or truncated while it was being written.*run the same command again/,
    );
    doneOf(await stage.run('get', ...args).ended());
    await stage.assertSame('lost', 'out/lost');
  });

  test('a download keeps existing data, and fetches only what is missing, changed or truncated', async (t) => {
    const stage = await Stage.open(t, cluster);
    for (const name of ['changed', 'cut', 'kept', 'stays']) await stage.write(`mended/${name}`, 4 * MIB);
    await seed(stage.path('mended'));
    await mkdir(stage.path('out/mended'), { recursive: true });
    await copyFile(stage.path('mended/kept'), stage.path('out/mended/kept'));
    const first = await stage.get('mended', 'out');
    assert.ok(first.fetched <= 12.2 * MIB, `existing data was downloaded again: ${first.fetched} bytes`);
    await stage.write('out/mended/changed', 4 * MIB);
    await truncate(stage.path('out/mended/cut'), 1 * MIB);
    const second = await stage.get('mended', 'out', '--overwrite');
    assert.ok(
      second.fetched >= 7 * MIB && second.fetched <= 8.5 * MIB,
      `${second.fetched} bytes were downloaded again`,
    );
    await stage.assertSame('mended', 'out/mended');
  });

  test('a file that was edited while it was shared is replaced only with --overwrite, however the last command ended', async (t) => {
    const stage = await Stage.open(t, cluster);
    // The file has more than one group of chunks, and the edit is in the first one. So checking only the last writes is
    // not enough.
    await stage.write('shared-on', 40 * MIB);
    await seed(stage.path('shared-on'));
    for (const signal of ['SIGKILL', 'SIGINT', ...inSoak('SIGTERM')] as const) {
      const copy = `${signal}/shared-on`;
      const get = stage.run('get', 'shared-on', '-o', stage.path(signal));
      await get.until('the download is complete', () => get.jsonLines.some(({ event }) => event === 'done'));
      const { atime, mtime } = await stat(stage.path(copy));
      const file = await open(stage.path(copy), 'r+');
      await file.write('EDITED', 1_000_000);
      await file.close();
      await utimes(stage.path(copy), atime, mtime);
      get.kill(signal);
      await get.ended();
      const again = stage.run('get', 'shared-on', '-o', stage.path(signal), '--no-seed');
      await assertGaveUp(again, 'PAUSED', /shared-on has changed since it was downloaded; .*--overwrite/);
      assert.ok((await readFile(stage.path(copy))).includes('EDITED'));
      const { fetched } = await stage.get('shared-on', signal, '--overwrite');
      assert.ok(fetched > 0 && fetched < 2 * MIB, `${signal}: ${fetched} bytes were downloaded again`);
      await stage.assertSame('shared-on', copy);
    }
  });

  test('a download fails and keeps the edit if one of its finished files is edited meanwhile', async (t) => {
    const stage = await Stage.open(t, cluster);
    await stage.write('lesson/a.txt', MIB / 4);
    await stage.write('lesson/b.bin', 3 * MIB);
    await seed(stage.path('lesson'));
    const get = stage.run('get', 'lesson', '-o', stage.path('out'), '--no-seed', '--sequential', ...VERY_SLOWLY);
    await get.until('the first file is complete', () => bytesOf(get) > MIB / 2);
    await writeFile(stage.path('out/lesson/a.txt'), 'my note', { flag: 'r+' });
    await assertGaveUp(
      get,
      'PAUSED',
      /lesson\/a\.txt was changed by another program; .*move it away, or replace it with --overwrite/,
    );
    assert.ok((await readFile(stage.path('out/lesson/a.txt'))).includes('my note'));
  });

  test('a download does not touch a longer file or a folder in its place, and says why', async (t) => {
    const stage = await Stage.open(t, cluster);
    await stage.write('mine', 1 * MIB);
    await stage.write('folders', 1 * MIB);
    for (const name of ['mine', 'folders']) await seed(stage.path(name));
    await stage.write('out/mine', 2 * MIB);
    await mkdir(stage.path('out/folders'));
    const get = (what: string) => stage.run('get', what, '-o', stage.path('out'), '--no-seed');
    await assertGaveUp(
      get('mine'),
      'PAUSED',
      /mine already exists and is larger than the torrent's file; move it away/,
    );
    await assertGaveUp(get('folders'), 'PAUSED', /folders is not a regular file; move it away/);
  });

  test('a shared file is no longer sent after it was changed; waiting peers get it once it is restored', async (t) => {
    const stage = await Stage.open(t, cluster);
    await stage.write('edited', 3 * MIB);
    await copyFile(stage.path('edited'), stage.path('as-it-was'));
    const { process: sharing } = await stage.share(stage.path('edited'));
    await writeFile(stage.path('edited'), Buffer.alloc(3 * MIB));
    const get = stage.run('get', 'edited', '-o', stage.path('out'), '--no-seed');
    await assertGaveUp(sharing, 'PAUSED', /edited is no longer shared: edited was changed by another program/);
    assert.ok(sharing.jsonLines.some(({ event }) => event === 'paused'));
    await copyFile(stage.path('as-it-was'), stage.path('edited'));
    await stage.share(stage.path('edited'));
    doneOf(await get.ended());
    await stage.assertSame('edited', 'out/edited');
  });

  test('if one of several shared files is deleted, the command reports it and keeps sharing the others', async (t) => {
    const stage = await Stage.open(t, cluster);
    await stage.write('gone', 1 * MIB);
    await stage.write('here', 1 * MIB);
    const { process: sharing } = await stage.share(stage.path('gone'), stage.path('here'));
    await rm(stage.path('gone'));
    const get = stage.run('get', 'gone', '-o', stage.path('out'), '--no-seed');
    await sharing.until('the deleted file is noticed', () => sharing.jsonLines.some(({ event }) => event === 'paused'));
    const said = /gone is no longer shared: gone no longer exists; put it back/;
    await sharing.until('the command reports it', () => said.test(sharing.stderr));
    await stage.get('here', 'out');
    get.kill('SIGINT');
    await assertGaveUp(get, 'INTERRUPTED', /gone is incomplete\. Run the same command again to resume/);
    sharing.kill('SIGINT');
    assert.equal((await sharing.ended()).code, 0);
  });
});
