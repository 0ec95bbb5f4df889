/** The steps of the benchmark. Each has a new tracker, whose number of seeders shows when a peer has announced everything. */

import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { processSeconds } from '../cpu-use.ts';
import { memoryMib } from '../memory-use.ts';
import { announcedPort, type Program, startProgram } from '../program.ts';
import { LAUNCHER } from '../runner/install.ts';
import type { ContentsSystem, PeerSettings, RunningPeer } from './systems.ts';

const SMALL_BYTES = 1_000;
const DOWNLOAD_BYTES = 100_000;
const POLL_MS = 200;
/** Lets a peer finish what its start has set off. V8 collects the garbage of the start for about 25 seconds. */
const SETTLE_MS = 40_000;
const PATIENCE_MS = 300_000;

/** Figures of a peer with one number of contents. Times are CPU seconds. */
export interface Holding {
  readonly contents: number;
  /** The number of files that were shared in this step, and the time that it took. */
  readonly shared: number;
  readonly shareS: number;
  /** From the start until it takes commands, and until the tracker lists all contents. */
  readonly startS: number;
  readonly announcedS: number;
  readonly idle: { readonly percent: number; readonly mib: number; readonly descriptors: number } | undefined;
}

export interface Getting {
  readonly contents: number;
  /** CPU seconds of the program that downloads, and of the one that seeds. */
  readonly getS: number;
  readonly seedS: number;
  readonly wallS: number;
}

/** Lets one peer grow to each of these numbers of contents, and restarts it each time. Only the last one is watched while idle. */
export async function hold(system: ContentsSystem, folder: string, counts: number[], idleS: number) {
  const home = join(folder, 'holder');
  const results: Holding[] = [];
  for (const contents of counts) {
    const before = results.at(-1)?.contents ?? 0;
    const files = makeFiles(folder, contents - before, SMALL_BYTES);
    const shareS = await withPeer(system, home, files, async ({ program, share }, listed) => {
      await listed(before);
      const began = processSeconds(program.pid);
      await share();
      await listed(contents);
      return processSeconds(program.pid) - began;
    });
    const started = await withPeer(system, home, [], async ({ program: { pid } }, listed) => {
      const startS = processSeconds(pid);
      await listed(contents);
      const announcedS = processSeconds(pid);
      return { startS, announcedS, idle: contents === counts.at(-1) ? await watchIdle(pid, idleS) : undefined };
    });
    results.push({ contents, shared: files.length, shareS, ...started });
    console.error(`${system.name}: ${JSON.stringify(results.at(-1))}`);
  }
  return results;
}

/** Downloads each of these numbers of contents by their sha1s, with one command. */
export async function get(system: ContentsSystem, folder: string, counts: number[]): Promise<Getting[]> {
  const { get: start } = system;
  if (!start) return [];
  const files = makeFiles(folder, Math.max(...counts), DOWNLOAD_BYTES);
  return await withPeer(system, join(folder, 'seeder'), files, async (seeder, listed, { trackerPort }) => {
    await seeder.share();
    await listed(files.length);
    const sha1s = await seeder.sha1s();
    const results: Getting[] = [];
    for (const contents of counts) {
      const [home, out] = [mkdtempSync(join(folder, 'getter-')), mkdtempSync(join(folder, 'out-'))];
      const [beganMs, seeded] = [performance.now(), processSeconds(seeder.program.pid)];
      const program = await start({ home, trackerPort }, sha1s.slice(0, contents), out);
      try {
        await whileRunning(program, program.ready.done);
        const [getS, seedS] = [processSeconds(program.pid), processSeconds(seeder.program.pid) - seeded];
        results.push({ contents, getS, seedS, wallS: (performance.now() - beganMs) / 1_000 });
        console.error(`${system.name}: ${JSON.stringify(results.at(-1))}`);
      } finally {
        await program.stop();
      }
      const sources = new Map(files.map((path) => [path.slice(path.lastIndexOf('/') + 1), path]));
      const right = readdirSync(out).filter((name) =>
        readFileSync(join(out, name)).equals(readFileSync(sources.get(name)!)),
      );
      if (right.length !== contents) throw new Error(`${system.name} got ${right.length} of ${contents} files right`);
    }
    return results;
  });
}

async function withPeer<Result>(
  system: ContentsSystem,
  home: string,
  files: readonly string[],
  use: (peer: RunningPeer, listed: (seeders: number) => Promise<void>, place: PeerSettings) => Promise<Result>,
): Promise<Result> {
  const where = ['--host', '127.0.0.1', '--port', '0', '--data', mkdtempSync(`${home}-tracker-`)];
  const command = [LAUNCHER, 'tracker', '--json', ...where, '--cluster', `bench-${process.pid}`] as const;
  const tracker = await startProgram(command, announcedPort);
  const place = { home, trackerPort: tracker.ready };
  let peer: RunningPeer | undefined;
  try {
    peer = await system.start(place, files);
    const { program } = peer;
    return await use(peer, (seeders) => whileRunning(program, untilListed(place, seeders)), place);
  } finally {
    await peer?.program.stop();
    await tracker.stop('SIGKILL');
  }
}

async function untilListed({ trackerPort }: PeerSettings, seeders: number): Promise<void> {
  for (;;) {
    const metrics = await (await fetch(`http://127.0.0.1:${trackerPort}/metrics`)).text();
    if (Number(/^swarmkeeper_seeders\S* (\d+)/m.exec(metrics)?.[1]) >= seeders) return;
    await delay(POLL_MS, undefined, { ref: false });
  }
}

async function whileRunning(program: Program<unknown>, work: Promise<void>): Promise<void> {
  const late = delay(PATIENCE_MS, `was not done within ${PATIENCE_MS} ms`, { ref: false });
  const problem = await Promise.race([work, program.ended.then(() => 'ended too early'), late]);
  if (problem) throw new Error(`a peer ${problem}`);
}

async function watchIdle(pid: number, seconds: number): Promise<Holding['idle']> {
  await delay(SETTLE_MS);
  const began = processSeconds(pid);
  await delay(seconds * 1_000);
  return {
    percent: (100 * (processSeconds(pid) - began)) / seconds,
    mib: memoryMib(pid, 'resident'),
    descriptors: readdirSync(`/proc/${pid}/fd`).length,
  };
}

function makeFiles(folder: string, count: number, bytes: number): string[] {
  mkdirSync(folder, { recursive: true });
  const inside = mkdtempSync(join(folder, 'files-'));
  return Array.from({ length: count }, (_, number) => {
    const path = join(inside, `file-${number}`);
    writeFileSync(path, randomBytes(bytes));
    return path;
  });
}
