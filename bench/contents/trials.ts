/** Downloads of many contents. The tracker's number of seeders shows when the seeder has announced everything. */

import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { processSeconds } from '../cpu-use.ts';
import { announcedPort, type Program, startProgram } from '../program.ts';
import { LAUNCHER } from '../runner/install.ts';
import type { ContentsSystem, PeerSettings, RunningPeer } from './systems.ts';

const DOWNLOAD_BYTES = 100_000;
const POLL_MS = 200;
const PATIENCE_MS = 300_000;

export interface Getting {
  readonly contents: number;
  /** CPU seconds of the program that downloads, and of the one that seeds. */
  readonly getS: number;
  readonly seedS: number;
  readonly wallS: number;
}

/** Downloads each of these numbers of contents by their sha1s, with one command. */
export async function get(system: ContentsSystem, folder: string, counts: number[]): Promise<Getting[]> {
  const files = makeFiles(folder, Math.max(...counts), DOWNLOAD_BYTES);
  return await withPeer(system, join(folder, 'seeder'), files, async (seeder, listed, { trackerPort }) => {
    await seeder.share();
    await listed(files.length);
    const sha1s = await seeder.sha1s();
    const results: Getting[] = [];
    for (const contents of counts) {
      const [home, out] = [mkdtempSync(join(folder, 'getter-')), mkdtempSync(join(folder, 'out-'))];
      const [beganMs, seeded] = [performance.now(), processSeconds(seeder.program.pid)];
      const program = await system.get({ home, trackerPort }, sha1s.slice(0, contents), out);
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

/** @throws Error if the program ends, or the work takes too long */
export async function whileRunning(program: Program<unknown>, work: Promise<unknown>): Promise<void> {
  const late = delay(PATIENCE_MS, `was not done within ${PATIENCE_MS} ms`, { ref: false });
  const problem = await Promise.race([work.then(() => undefined), program.ended.then(() => 'ended too early'), late]);
  if (problem) throw new Error(`a peer ${problem}`);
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
