import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { startCluster } from '../harness/start-cluster.ts';
import { bytesOf, doneOf, Stage, VERY_SLOWLY } from './stage.ts';

const MIB = 1024 * 1024;

describe('deaths during a download', { concurrency: 3 }, () => {
  test('the master dies during a download: the download completes, and later peers find a seeder', async (t) => {
    await using cluster = await startCluster();
    const stage = await Stage.open(t, cluster);
    await stage.write('big.iso', 4 * MIB);
    await stage.share(stage.path('big.iso'));
    const get = stage.run('get', 'big.iso', '-o', stage.path('one'), '--no-seed', ...VERY_SLOWLY);
    await get.until('the download starts', () => bytesOf(get) > 0);
    const master = await cluster.master();
    await master.stop('SIGKILL');
    doneOf(await get.ended());
    await stage.assertSame('big.iso', 'one/big.iso');
    await stage.get('big.iso', 'two');
    await stage.assertSame('big.iso', 'two/big.iso');
  });

  test('all trackers die during a download: it continues among the peers that know each other', async (t) => {
    await using cluster = await startCluster({ instances: 1 });
    const stage = await Stage.open(t, cluster);
    await stage.write('big.iso', 4 * MIB);
    const { process: sharing } = await stage.share(stage.path('big.iso'), '--upload-rate', '680');
    const gets = ['one', 'two'].map((name) => stage.run('get', 'big.iso', '-o', stage.path(name), '--no-seed'));
    for (const get of gets) await get.until('the download starts', () => bytesOf(get) > 0);
    await cluster.instances[0].stop('SIGKILL');
    for (const get of gets) doneOf(await get.ended());
    await stage.assertSame('big.iso', 'one/big.iso');
    await stage.assertSame('big.iso', 'two/big.iso');
    assert.ok(sharing.running);
  });

  test('a download that was killed with SIGKILL resumes from a given peer, even without any tracker', async (t) => {
    await using cluster = await startCluster({ instances: 1 });
    const stage = await Stage.open(t, cluster);
    await stage.write('folder/big.iso', 80 * MIB);
    await stage.write('folder/small', 10);
    const { shared } = await stage.share(stage.path('folder'));
    const [{ sha1, port }] = shared;
    const args = [sha1, '-o', stage.path('out'), '--no-seed'];
    const killed = stage.run('get', ...args, '--download-rate', '8192');
    // Wait for more than one group of chunks, because the last group may be lost.
    await killed.until('half of it is downloaded', () => bytesOf(killed) > 40 * MIB);
    killed.kill('SIGKILL');
    await killed.ended();
    await cluster.instances[0].stop('SIGKILL');
    const done = doneOf(await stage.run('get', ...args, '--peer', `127.0.0.1:${port}`).ended());
    assert.ok(done.fetched < 80 * MIB, `everything was downloaded again: ${done.fetched} bytes`);
    await stage.assertSame('folder', 'out/folder');
  });
});
