/** How long the worst manifests within the limits hold a peer's threads: `node bench/manifests.ts [SHAPE...]`. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import { zipStream } from '../src/api/peer/links/zip-stream.ts';
import { WORST_SHAPES, worstManifest } from '../src/peer/base/manifest/testing/worst-manifests.ts';
import { DownloadManager } from '../src/peer/content/download-manager.ts';
import { servedContent } from '../src/peer/control/served-content.ts';
import type { Download } from '../src/peer/swarm/download.ts';

const HOST = '127.0.0.1';
const LOOK_MS = 5;
/** Runs in a process of its own, so that the garbage of making a manifest is not measured. */
const MEASURE = '--measure';

const names = process.argv.slice(2);
if (names[0] === MEASURE) await measure(names[1]);
else for (const name of names.length > 0 ? names : Object.keys(WORST_SHAPES)) run(name as keyof typeof WORST_SHAPES);

function run(name: keyof typeof WORST_SHAPES): void {
  const root = mkdtempSync(join(tmpdir(), 'swarmkeeper-manifests-'));
  try {
    const { metainfo, info, manifest } = worstManifest(WORST_SHAPES[name](1));
    mkdirSync(join(root, 'seeder/tree'), { recursive: true });
    for (const [path, bytes] of Object.entries({ metainfo, manifest, 'seeder/tree/zeros': '' }))
      writeFileSync(join(root, path), bytes);
    truncateSync(join(root, 'seeder/tree/zeros'), info.size);
    console.log(name);
    execFileSync(process.execPath, [...process.execArgv, import.meta.filename, MEASURE, root], { stdio: 'inherit' });
  } finally {
    execFileSync('chmod', ['-R', 'u+w', root]);
    execFileSync('rm', ['-r', root]);
  }
}

async function measure(root: string): Promise<void> {
  const [metainfo, manifest] = ['metainfo', 'manifest'].map((name) => readFileSync(join(root, name)));
  const [seeder, receiver] = ['a', 'b'].map((name) => new DownloadManager({ dataFolder: join(root, name) }));
  for (const each of [seeder, receiver]) await each.listen(HOST, 0);
  await complete(await seeder.add({ metainfo, manifest, folder: join(root, 'seeder') }));

  const phase = async <Result>(name: string, work: () => Promise<Result>) => {
    const [delay, beganMs] = [monitorEventLoopDelay({ resolution: 1 }), performance.now()];
    let [isOver, writingMs, busyMs, lastMs] = [false, 0, 0, cpuMs()];
    // On a busy machine, a wait also includes the turns of other processes.
    const ticks = setInterval(() => {
      busyMs = Math.max(busyMs, cpuMs() - lastMs);
      lastMs = cpuMs();
    });
    delay.enable();
    await sleep(LOOK_MS);
    const done = work().finally(() => {
      isOver = true;
    });
    while (!isOver) {
      const askedMs = performance.now();
      await receiver.storage.version('0'.repeat(40));
      writingMs = Math.max(writingMs, performance.now() - askedMs);
      await sleep(LOOK_MS);
    }
    delay.disable();
    clearInterval(ticks);
    const [all, main, busy, writing] = [performance.now() - beganMs, delay.max / 1e6, busyMs, writingMs].map(
      Math.round,
    );
    console.log(
      `  ${name}: ${all} ms; longest wait for the main thread ${main} ms (${busy} ms of processor time), for the writing thread ${writing} ms`,
    );
    return await done;
  };
  const download = await phase('download', async () => {
    const peers = [{ host: HOST, port: seeder.address!.port }];
    return await complete(await receiver.add({ metainfo, folder: join(root, 'receiver'), peers }));
  });
  if (download.manifest.hash === undefined) throw new Error('the manifest did not arrive');
  await phase('archive', async () => {
    const { name, files, details } = servedContent(download, metainfo);
    const { bytes } = await zipStream({ name, files, details: await details() }, new AbortController().signal);
    for await (const _ of bytes) await undefined;
  });
  await phase('removal', () => receiver.remove(download.sha1, true));
  await Promise.all([seeder.close(), receiver.close()]);
}

function cpuMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1_000;
}

async function complete(download: Download): Promise<Download> {
  while (download.state !== 'seeding') {
    if (download.state === 'paused') throw new Error(download.reason);
    await sleep(LOOK_MS);
  }
  return download;
}
