import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import { zipStream } from '../../src/api/peer/links/zip-stream.ts';
import { DownloadManager } from '../../src/peer/content/download-manager.ts';
import { stateTable } from '../../src/peer/disk/state-table.ts';
import type { Download } from '../../src/peer/swarm/download.ts';
import { servedContent } from '../../src/sharing/items/files/served-content.ts';

const HOST = '127.0.0.1';
const LOOK_MS = 5;

/** The longest waits during one phase. */
export interface Waits {
  readonly phase: string;
  readonly totalMs: number;
  readonly mainMs: number;
  /** The main thread's longest turn, in CPU time. */
  readonly busyMs: number;
  readonly writingMs: number;
}

console.log(JSON.stringify(await measure(process.argv[2])));

async function measure(root: string): Promise<Waits[]> {
  const waits: Waits[] = [];
  const [metainfo, manifest] = ['metainfo', 'manifest'].map((name) => readFileSync(join(root, name)));
  const [seeder, receiver] = ['a', 'b'].map((name) => new DownloadManager({ dataFolder: join(root, name) }));
  for (const each of [seeder, receiver]) await each.listen(HOST, 0);
  // As a share. A download would create all folders and links at the seeder too.
  const hashedStates = stateTable(1);
  await complete(await seeder.add({ metainfo, manifest, hashedStates, folder: join(root, 'seeder') }));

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
    waits.push({ phase: name, totalMs: performance.now() - beganMs, mainMs: delay.max / 1e6, busyMs, writingMs });
    return await done;
  };
  const download = await phase('download', async () => {
    const peers = [{ host: HOST, port: seeder.address!.port }];
    return await complete(await receiver.add({ metainfo, folder: join(root, 'receiver'), peers }));
  });
  if (download.manifest.hash === undefined) throw new Error('the manifest did not arrive');
  await phase('archive', async () => {
    const { name, fileCount, files, details } = servedContent(download, metainfo);
    const zipped = { name, files: files(0, fileCount), details: await details() };
    const { bytes } = await zipStream(zipped, new AbortController().signal);
    for await (const _ of bytes) await undefined;
  });
  await phase('removal', () => receiver.remove(download.sha1, true));
  await Promise.all([seeder.close(), receiver.close()]);
  return waits;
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
