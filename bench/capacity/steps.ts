/** The steps of `capacity` that need an instance. Each prints its figures immediately, so a later failure keeps them. */
import { renewalAgeSeconds, replyProblems } from '../clients/checks.ts';
import type { Phase } from '../clients/clients.ts';
import { processSeconds } from '../cpu-use.ts';
import { emptyBytes, MIB, memoryBytes, memoryMib } from '../memory-use.ts';
import { readMetrics } from '../metrics.ts';
import { addUsers } from '../private-site.ts';
import { whileRunning } from '../program.ts';
import { estimateDay } from './day.ts';
import { fileSizes, type LargeInstance, startInstance, stateHashOf } from './instance.ts';
import { measurePhase, type PhaseUsage } from './phase.ts';
import { printRows, type Row } from './rows.ts';
import type { Setting } from './setting.ts';

/** What a restart is compared with. */
export interface Earlier {
  readonly emptyBytes: number;
  /** During the fill. */
  readonly writtenBytes: number;
  /** Undefined after a load, since the tracker may forget an empty content at any moment. */
  readonly stateHash: string | undefined;
}

const GIB = 2 ** 30;
/** The goals for bytes written and for the restart apply to an open tracker with up to this many peers. */
export const GOAL_PEERS = 2_000_000;

export async function fill(instance: LargeInstance, setting: Setting): Promise<Earlier> {
  const { population, clients, disk, inFlight, report } = setting;
  const empty = await emptyBytes(instance.pid);
  if (population.users > 0) await addUsers(instance.port, population.users);
  const usage = await measurePhase(instance, disk, () => clients.fill({ inFlight }));
  const contents = (await readMetrics(instance.port))('swarms');
  if (contents !== population.contents) report.wrong(`fill: ${contents} contents, not ${population.contents}`);
  reportPhase('fill', usage, setting, [
    ['new peers per second', usage.announces / usage.seconds],
    ['private memory when empty, MiB', empty / MIB],
  ]);
  return { emptyBytes: empty, writtenBytes: usage.writtenBytes, stateHash: await stateHashOf(instance) };
}

export async function load(instance: LargeInstance, setting: Setting, phase: Phase): Promise<void> {
  const { population, clients, disk, inFlight, intervalSeconds } = setting;
  const minAgeSeconds = renewalAgeSeconds(intervalSeconds);
  // The wait for the first peer's age must not be part of the measurement.
  await whileRunning(instance, clients.announce({ announces: 1, minAgeSeconds }));
  const usage = await measurePhase(instance, disk, () => clients.announce({ ...phase, inFlight, minAgeSeconds }));
  reportPhase('load', usage, setting, [
    ...renewalRows(usage),
    ['steady private memory, MiB', usage.steadyBytes / MIB],
    ['announces per peer', usage.announces / population.peers, 2],
    ['written per announce, bytes', usage.writtenBytes / usage.announces],
  ]);
  await estimateDay(instance, setting, usage);
}

export function reportPeak(instance: LargeInstance, { report }: Setting): void {
  report.atMost('peak resident memory before the restart, GiB', 4, memoryBytes(instance.pid, 'peak') / GIB);
}

/** Starts an instance on a filled folder. @param earlier undefined if another run has filled it */
export async function restart(setting: Setting, earlier: Earlier | undefined): Promise<void> {
  const { population, clients, report } = setting;
  const beganAtMs = performance.now();
  const secondsSoFar = (): number => (performance.now() - beganAtMs) / 1000;
  await using instance = await startInstance(setting);
  const listensAfter = secondsSoFar();
  await whileRunning(instance, instance.checked);
  const cpuSeconds = processSeconds(instance.pid);
  const privateMib = memoryMib(instance.pid, 'private');
  printRows('restart', report, [
    ['answers after, s', listensAfter, 1],
    ['has checked its tables after, s', secondsSoFar(), 1],
    ['CPU seconds', cpuSeconds, 1],
    ['peak private memory, MiB', instance.memory.peakBytes() / MIB],
    ['peak resident memory, MiB', memoryMib(instance.pid, 'peak')],
    ['private memory afterwards, MiB', privateMib],
  ]);
  if (hasGoals(setting)) report.atMost('restart, CPU seconds', 10, cpuSeconds);

  // A load can end between a peer's stop and its successor's start.
  const peers = (await readMetrics(instance.port))('peers');
  if (![0, 1].includes(population.peers - peers)) report.wrong(`restart: ${peers} of ${population.peers} peers`);
  if (earlier === undefined) return;
  if (earlier.stateHash === undefined) {
    const census = await whileRunning(instance, clients.census());
    for (const problem of replyProblems(census)) report.wrong(`restart: ${problem}`);
  } else if (earlier.stateHash !== (await stateHashOf(instance))) {
    report.wrong('restart: the state hash has changed');
  }
  if (population.users > 0) {
    const mibPerPeer = (privateMib - earlier.emptyBytes / MIB) / population.peers;
    report.atMost('restart: memory for a million present clients, MiB', 200, mibPerPeer * 1e6);
  }
}

function renewalRows(usage: PhaseUsage): Row[] {
  return [
    ['requests per second', usage.requests / usage.seconds],
    ['requests per CPU second', usage.requests / usage.cpuSeconds],
    ['time in which the next peer was too young, %', (100 * usage.heldSeconds) / usage.seconds],
    ['renewals in the log, %', (100 * usage.loggedRenewals) / usage.renewals, 1],
  ];
}

function reportPhase(step: string, usage: PhaseUsage, { folder, report }: Setting, own: readonly Row[]): void {
  for (const problem of usage.problems) report.wrong(`${step}: ${problem}`);
  const files = [...fileSizes(folder)].filter(([, bytes]) => bytes >= 100_000);
  printRows(step, report, [
    ['seconds', usage.seconds, 1],
    ...own,
    ['time in which the clients were idle, %', (100 * usage.idleSeconds) / usage.seconds],
    ['announces refused: full, or the tables lag', usage.refused],
    ['announces dropped: too many waiting, or late', usage.dropped],
    ['times that a client tried again', usage.repeated],
    ['longest wait for a connect, ms', usage.longestConnectMs],
    ['batches per second', usage.batches / usage.seconds],
    ['the tables were complete after another, s', usage.lagSeconds, 1],
    ['CPU seconds', usage.cpuSeconds, 1],
    ['peak private memory, MiB', usage.peakBytes / MIB],
    ['private memory afterwards, MiB', usage.finalBytes / MIB],
    ['written at the device, MB', usage.writtenBytes / 1e6],
    ...files.map(([name, bytes]): Row => [`${name}, MB`, bytes / 1e6, 1]),
  ]);
}

/** Call this after an orderly stop, which removes SQLite's WAL files. */
export function judgeFillBytes({ writtenBytes }: Earlier, setting: Setting): void {
  const folderBytes = fileSizes(setting.folder)
    .values()
    .reduce((sum, bytes) => sum + bytes, 0);
  if (hasGoals(setting)) setting.report.atMost('fill: bytes written / folder', 5, writtenBytes / folderBytes);
}

function hasGoals({ population }: Setting): boolean {
  return population.users === 0 && population.peers <= GOAL_PEERS;
}
