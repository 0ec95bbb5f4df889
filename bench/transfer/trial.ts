import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { memoryBytes } from '../memory-use.ts';
import type { BenchContent } from './content.ts';
import { PEER_HOSTS } from './network.ts';
import type { PeerTask, RunningPeer, TransferSystem } from './system.ts';
import type { BenchTracker } from './tracker.ts';
import { WarmMemory } from './warm-memory.ts';

const FIRST_PORT = 7001;
/** Time limit for a transfer: about 5 MiB/s. */
const DEADLINE_MS = 240_000;

/** Memory that a leecher needs for its process and for cached files, as a multiple of the content's size. */
const MEMORY_SHARE = 1.6;

export interface Transfer {
  /** From the start of the leecher's process until it reports that it is complete. */
  readonly seconds: number;
  readonly mibPerSecond: number;
  /** As `seconds`, but until everything is on the disk. Systems that leave writing to the kernel get time for that afterwards. */
  readonly durableSeconds: number;
  /** The highest resident memory of the leecher, and of the seeder. */
  readonly leecherBytes: number;
  readonly seederBytes: number;
}

export class TrialFailedError extends Error {
  readonly code = 'BENCH_TRIAL_FAILED';
}

/**
 * Copies the content from a seeder to a leecher. Their files are in `directory`, which is deleted afterwards.
 * @throws TrialFailedError if the copy differs from the original, or if a peer ended early or did not finish
 */
export async function runTrial(
  system: TransferSystem,
  content: BenchContent,
  tracker: BenchTracker,
  directory: string,
): Promise<Transfer> {
  const [seedTask, leechTask] = [content.folder, join(directory, 'files')].map((folder, i): PeerTask => {
    const home = join(directory, `home-${i}`);
    for (const each of [folder, home]) mkdirSync(each, { recursive: true });
    return { host: PEER_HOSTS[i], port: FIRST_PORT + i, content, folder, home };
  });
  tracker.expect([seedTask, leechTask]);
  const running: RunningPeer[] = [];
  let memory: WarmMemory | undefined;
  try {
    const seeder = await system.seed(seedTask);
    running.push(seeder);
    await tracker.knows(seedTask);
    // Otherwise this trial would pay for writing the files of earlier ones.
    execFileSync('sync');
    memory = await WarmMemory.take(MEMORY_SHARE * content.bytes);
    memory.giveWhatIsUsed();
    const began = performance.now();
    const leecher = await system.leech(leechTask);
    running.push(leecher);
    await Promise.all(running.map(completed));
    const seconds = (performance.now() - began) / 1000;
    execFileSync('sync', ['-f', directory]);
    const durableSeconds = (performance.now() - began) / 1000;
    const leecherBytes = memoryBytes(leecher.program.pid, 'peak');
    const seederBytes = memoryBytes(seeder.program.pid, 'peak');
    await stopAll(running);
    compare(leechTask);
    return { seconds, mibPerSecond: content.bytes / 2 ** 20 / seconds, durableSeconds, leecherBytes, seederBytes };
  } finally {
    memory?.release();
    await stopAll(running);
    rmSync(directory, { recursive: true, force: true });
  }
}

async function completed({ done, program }: RunningPeer): Promise<void> {
  const problem = await Promise.race([
    done.then(() => undefined),
    program.ended.then(() => 'ended before it was done'),
    delay(DEADLINE_MS, `was not done after ${DEADLINE_MS / 1000} s`, { ref: false }),
  ]);
  if (problem !== undefined) throw new TrialFailedError(`a peer ${problem}`);
}

async function stopAll(running: RunningPeer[]): Promise<void> {
  await Promise.all(running.splice(0).map(({ program }) => program.stop()));
}

function compare({ content, folder }: PeerTask): void {
  const { status, stdout, stderr } = spawnSync('diff', ['-rq', content.name, join(folder, content.name)], {
    cwd: content.folder,
    encoding: 'utf8',
  });
  if (status !== 0) throw new TrialFailedError(`what arrived is not what was sent: ${stdout}${stderr}`);
}
