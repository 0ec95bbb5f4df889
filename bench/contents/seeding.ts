/** What many finished torrents cost a seeder: to add them, to restart with them, and to hold them. */
import { hash, randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { encode } from '../../src/bittorrent/bencode.ts';
import { encodeMetainfo } from '../../src/bittorrent/metainfo-create.ts';
import { endedProgramSeconds, processSeconds, restingSeconds } from '../cpu-use.ts';
import { memoryMib } from '../memory-use.ts';
import type { Program } from '../program.ts';
import { CountingTracker } from './counting-tracker.ts';
import type { Seeder, SeederFolders } from './seeders.ts';

const FILE_BYTES = 1_000;
/** V8 collects the garbage of a start for about 25 seconds, and the peer returns free memory every 30. */
const SETTLE_MS = 62_000;
const PATIENCE_MS = 300_000;

export interface Duration {
  readonly wallS: number;
  readonly cpuS: number;
}

export interface Seeding {
  readonly system: string;
  readonly torrents: number;
  readonly add: Duration;
  /** From the start of the program until the tracker has heard of every torrent. */
  readonly restart: Duration & { readonly listeningS: number };
  readonly rest: { readonly percent: number; readonly mib: number; readonly descriptors: number };
}

/** Adds and restarts one seeder at a time. Then all of them rest together, which does not disturb their figures. */
export async function measureSeeding(
  seeders: readonly Seeder[],
  counts: readonly number[],
  folder: string,
  restSeconds: number,
): Promise<Seeding[]> {
  await using stack = new AsyncDisposableStack();
  const running = [];
  for (const torrents of counts) {
    const tracker = stack.use(await CountingTracker.open());
    const made = makeTorrents(folder, torrents, tracker.url);
    for (const seeder of seeders) {
      const folders = { ...made, home: mkdtempSync(join(folder, `${seeder.name}-`)) };
      const add = await timeAdding(seeder, folders, tracker.seeded(torrents));
      const { program, restart } = await timeRestart(seeder, folders, tracker.seeded(torrents), stack);
      const figures = { system: seeder.name, torrents, add, restart };
      console.error(JSON.stringify(figures));
      running.push({ figures, pid: program.pid });
      await restingSeconds(program.pid);
    }
  }
  await delay(SETTLE_MS);
  return await Promise.all(
    running.map(async ({ figures, pid }) => ({ ...figures, rest: await watch(pid, restSeconds) })),
  );
}

/** The CPU time includes that of a command that talks to the seeder. */
async function timeAdding(seeder: Seeder, folders: SeederFolders, announced: Promise<void>): Promise<Duration> {
  const program = await seeder.start(folders);
  try {
    const cpuSeconds = () => processSeconds(program.pid) + endedProgramSeconds();
    const before = cpuSeconds();
    const beganMs = performance.now();
    await whileRunning(program, Promise.all([seeder.add(program, folders), announced]));
    const duration = { wallS: secondsSince(beganMs), cpuS: cpuSeconds() - before };
    // `stop` would kill a slow program, and the restart would then measure a recovery.
    program.kill('SIGTERM');
    await program.ended;
    return duration;
  } finally {
    await program.stop();
  }
}

async function timeRestart(
  seeder: Seeder,
  folders: SeederFolders,
  announced: Promise<void>,
  stack: AsyncDisposableStack,
): Promise<{ program: Program<unknown>; restart: Seeding['restart'] }> {
  const beganMs = performance.now();
  // libtorrent may announce everything before it takes commands.
  const announcedS = announced.then(() => secondsSince(beganMs));
  const program = await seeder.start(folders);
  stack.defer(() => program.stop('SIGKILL'));
  const listeningS = secondsSince(beganMs);
  await whileRunning(program, announced);
  return { program, restart: { wallS: await announcedS, cpuS: processSeconds(program.pid), listeningS } };
}

async function watch(pid: number, seconds: number): Promise<Seeding['rest']> {
  const before = processSeconds(pid);
  await delay(seconds * 1_000);
  return {
    percent: (100 * (processSeconds(pid) - before)) / seconds,
    mib: memoryMib(pid, 'private'),
    descriptors: readdirSync(`/proc/${pid}/fd`).length,
  };
}

function makeTorrents(folder: string, count: number, trackerUrl: string): Omit<SeederFolders, 'home'> {
  const top = mkdtempSync(join(folder, 'torrents-'));
  const torrents = join(top, 'torrents');
  const files = join(top, 'files');
  mkdirSync(torrents);
  mkdirSync(files);
  for (let number = 0; number < count; number++) {
    const name = `file-${number}`;
    const bytes = randomBytes(FILE_BYTES);
    const info = encode({ length: bytes.length, name, 'piece length': 16_384, pieces: hash('sha1', bytes, 'buffer') });
    writeFileSync(join(files, name), bytes);
    writeFileSync(join(torrents, `${number}.torrent`), encodeMetainfo(info, { trackers: [[trackerUrl]] }));
  }
  return { torrents, files };
}

/** @throws Error if the program ends, or the work takes too long */
async function whileRunning(program: Program<unknown>, work: Promise<unknown>): Promise<void> {
  const late = delay(PATIENCE_MS, `was not done within ${PATIENCE_MS} ms`, { ref: false });
  const problem = await Promise.race([work.then(() => undefined), program.ended.then(() => 'ended too early'), late]);
  if (problem) throw new Error(`a peer ${problem}`);
}

function secondsSince(ms: number): number {
  return (performance.now() - ms) / 1_000;
}
