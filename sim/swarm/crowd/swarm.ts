import { sampleText } from '../../../src/runtime/testing/sample-text.ts';
import { noise } from '../scenario/source.ts';
import { forcePieceLength } from '../stand-ins/metainfo-create.ts';
import { PACKET_KINDS, Traffic, withHeaders } from '../world/network-card.ts';
import { newPayloadFile } from '../world/payload.ts';
import { World } from '../world/world.ts';
import { Crowd } from './crowd.ts';
import { type Job, shareOf, startJob } from './job.ts';
import { leaveAfterOneCopy, planDeaths } from './losses.ts';
import type { Member } from './member.ts';
import type { Cost, SwarmOptions, SwarmOutcome } from './swarm-options.ts';

/** The simulation gives up this many times the bound after the last start, but no sooner than LEAST_RUN_MS. */
const MOST_TIMES_THE_BOUND = 6;
const LEAST_RUN_MS = 60_000;
/** Progress reports within the time of the bound. They become rarer after that. */
const REPORTS = 20;
/** Looks at whether the seeder can leave, within the time of the bound. */
const LOOKS = 500;
/** Packets count for this long after the job, because closing is a part of its cost. */
const AFTERMATH_MS = 1_000;
/** The time between two versions. */
const PAUSE_MS = 5_000;

/**
 * Simulates how one seeder hands a content to many machines, so that an idea can be tried within seconds. The same
 * options always give the same outcome.
 */
export async function simulateSwarm(options: SwarmOptions, print?: (line: string) => void): Promise<SwarmOutcome> {
  const world = new World(options.seed, print);
  forcePieceLength(options.pieceLength);
  world.resources.defer(() => forcePieceLength(undefined));
  return await world.run(() => play(new Crowd(world, options)));
}

async function play(crowd: Crowd): Promise<SwarmOutcome> {
  const { world, options } = crowd;
  const { changedOneIn = 1 } = options;
  const newBytes = options.isText ? sampleText : noise;
  const bytes = newPayloadFile(options.bytes) ?? newBytes(world.random, options.bytes);
  await crowd.startMembers();
  if (changedOneIn === 1) {
    crowd.setUpLinks();
    await crowd.startSeeder();
  } else {
    await crowd.startSeeder();
    const { pieceLength } = await handOutEarlierVersion(crowd, bytes);
    const step = changedOneIn * pieceLength;
    for (let at = 0; at < bytes.length; at += step) newBytes(world.random, pieceLength).copy(bytes, at);
    crowd.setUpLinks();
  }
  const outcome = await measure(crowd, await startJob(crowd, bytes));
  return options.idleMs === undefined ? outcome : { ...outcome, idle: await measureIdle(crowd, options.idleMs) };
}

async function measureIdle({ world, survivors }: Crowd, idleMs: number): Promise<Cost> {
  await world.sleep(idleMs);
  for (const { machine } of survivors) machine.card.traffic = new Traffic();
  await world.sleep(idleMs);
  return costOf(survivors);
}

async function handOutEarlierVersion(crowd: Crowd, bytes: Uint8Array): Promise<Job> {
  const { world, members, options } = crowd;
  const job = await startJob(crowd, bytes);
  const oneByOneMs = (members.length * bytes.length * 1000) / options.bytesPerSecond;
  const limitMs = limitOf(options, Math.max(oneByOneMs, sharedBoundMs(crowd, bytes.length, members)));
  if (!(await world.until(() => haveAll(members, job), limitMs))) throw new Error('the earlier version never arrived');
  await world.sleep(PAUSE_MS);
  return job;
}

async function measure(crowd: Crowd, job: Job): Promise<SwarmOutcome> {
  const { world, options, seeder, members, survivors } = crowd;
  const { slow = 0, changedOneIn = 1, seederShare = 1 } = options;
  const copyBytes = withHeaders(options.bytes / changedOneIn);
  const awaited = survivors.slice(0, survivors.length - slow);
  const linkMs = (copyBytes / (options.bytesPerSecond * Math.min(1, seederShare))) * 1000;
  const boundMs = Math.max(linkMs, sharedBoundMs(crowd, copyBytes, awaited));
  const endMs = world.now + (options.limitMs ?? limitOf(options, boundMs));
  let commandMs: number | undefined;
  let leftBehind = 0;

  world.log('', 'the job begins');
  planDeaths(crowd, job);
  if (options.seederLeaves) {
    void leaveAfterOneCopy(crowd, job, Math.max(1, boundMs / LOOKS)).then((count) => (leftBehind = count));
  }
  const delivery = awaited.length === members.length && !options.seederLeaves ? job.delivery : undefined;
  if (delivery) {
    seeder.spawn(async (peer) => {
      await delivery.completed();
      commandMs = world.now - job.startMs;
      await peer.close();
    });
  }
  const reportMs = () => Math.max(boundMs, world.now - job.startMs) / REPORTS;
  while (world.now < endMs && !(await world.until(() => haveAll(awaited, job), reportMs()))) {
    world.log('', describe(crowd, job, copyBytes));
  }
  // Slow machines are still downloading, which is not a part of the job.
  const seederCopies = mean([seeder], ({ sentBytes }) => sentBytes) / copyBytes;
  const each = (count: (traffic: Traffic) => number) => mean(members, count) + mean([seeder], count) / members.length;
  const copiesEach = each(({ sentBytes }) => sentBytes) / copyBytes;
  const sharedUsage = crowd.layout.usage(copyBytes);
  if (delivery) await world.until(() => commandMs !== undefined, endMs - world.now);
  await world.sleep(AFTERMATH_MS);

  return {
    boundMs,
    times: survivors.map((member) => tookMs(member, job) / boundMs),
    places: survivors.map(({ machine }) => crowd.layout.placeOf(machine)),
    commandMs,
    seederCopies,
    copiesEach,
    ...sharedUsage,
    writesEach: each(({ writes }) => writes) / job.pieceCount,
    seeder: costOf([seeder]),
    receiver: costOf(survivors),
    busiest: survivors.map((member) => costOf([member])).reduce((a, b) => (b.packets > a.packets ? b : a)),
    leftBehind,
    events: world.events,
  };
}

function sharedBoundMs({ layout }: Crowd, copyBytes: number, members: readonly Member[]): number {
  const receivers = members.map(({ machine }) => machine);
  return layout.boundMs(copyBytes, receivers);
}

function limitOf({ spreadMs = 0 }: SwarmOptions, boundMs: number): number {
  return spreadMs + Math.max(LEAST_RUN_MS, MOST_TIMES_THE_BOUND * boundMs);
}

function haveAll(members: readonly Member[], { sha1 }: Job): boolean {
  return members.every(({ completedAtMs }) => completedAtMs.has(sha1));
}

function tookMs({ completedAtMs, askedAtMs }: Member, { sha1, startMs }: Job): number {
  return (completedAtMs.get(sha1) ?? Number.POSITIVE_INFINITY) - (askedAtMs ?? startMs);
}

function mean(members: readonly Member[], count: (traffic: Traffic) => number): number {
  return members.reduce((sum, { machine }) => sum + count(machine.card.traffic), 0) / members.length;
}

function costOf(members: readonly Member[]): Cost {
  const byKind = PACKET_KINDS.map((kind) => [kind, mean(members, ({ received }) => received[kind])] as const);
  return {
    connections: mean(members, ({ connections }) => connections),
    packets: byKind.reduce((sum, [, count]) => sum + count, 0),
    packetsByKind: Object.fromEntries(byKind) as Cost['packetsByKind'],
  };
}

function describe({ seeder, survivors }: Crowd, job: Job, copyBytes: number): string {
  const shares = survivors.map((member) => shareOf([member], job).toFixed(2)).sort();
  const copies = (members: readonly Member[]) => (mean(members, ({ sentBytes }) => sentBytes) / copyBytes).toFixed(2);
  return (
    `the seeder sent ${copies([seeder])} copies, others ${copies(survivors)} each; they have ${shares[0]} to ` +
    `${shares.at(-1)}, median ${shares[shares.length >> 1]}, and ${shareOf(survivors, job).toFixed(2)} together`
  );
}
