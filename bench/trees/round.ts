/** One folder goes to one machine with `send` and with rsync: first whole, then after a change, then unchanged. */
import { execFileSync, spawnSync } from 'node:child_process';
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { orNothing } from '../../src/peer/disk/system-errors.ts';
import type { RunningProcess } from '../../test/harness/running-process.ts';
import { Crowd, downloadsOf } from '../../test/network/crowd/crowd.ts';
import type { Room } from '../../test/network/crowd/room.ts';
import { endedProgramSeconds, restingSeconds } from '../cpu-use.ts';
import { startRsyncDaemon } from '../crowd/rsync-daemon.ts';
import { memoryMib } from '../memory-use.ts';

export const JOBS = ['first copy', 'one file longer', 'unchanged'] as const;
export type Job = (typeof JOBS)[number];

export interface Tree {
  /** Of a copy that the benchmark may change. Its last name is TREE. */
  readonly path: string;
  /** Of the file that gets longer. */
  readonly changed: string;
}

export interface Cost {
  readonly seconds: number;
  readonly rsyncSeconds: number;
  /** Of our sender and our receiver together. */
  readonly cpuSeconds: number;
  /** Peak memory; that of the receiver counts since its start. */
  readonly senderMib: number;
  readonly receiverMib: number;
}

export interface Round {
  /** Of a `send` of one byte. */
  readonly startSeconds: number;
  readonly jobs: Readonly<Record<Job, Cost>>;
}

export const TREE = 'tree';
const DEADLINE_MS = 900_000;
const MEMORY_POLL_MS = 50;

/** @param room a new one, with one receiver @throws Error if a command fails or a copy differs */
export async function runRound(room: Room, tree: Tree, program: string): Promise<Round> {
  const [receiver] = room.receivers;
  const crowd = new Crowd(room, { program });
  await crowd.start();
  const pid = crowd.pidOf(receiver);
  const url = await startRsyncDaemon(room, tree.path);
  const rsync = ['sh', '-c', `rsync --archive ${url} ${TREE} && sync --file-system ${TREE}`];

  async function measure(): Promise<Cost> {
    const rival = await timed(() => room.start(receiver, rsync));
    const receiverBefore = await restingSeconds(pid);
    const ours = await timed(() => crowd.offer('send', tree, { updates: true }));
    return {
      seconds: ours.seconds,
      rsyncSeconds: rival.seconds,
      cpuSeconds: ours.cpuSeconds + (await restingSeconds(pid)) - receiverBefore,
      senderMib: ours.peakMib,
      receiverMib: memoryMib(pid, 'peak'),
    };
  }

  const first = await measure();
  appendFileSync(tree.changed, '\n');
  const longer = await measure();
  const unchanged = await measure();
  const tiny = room.newFile(1);
  const start = await timed(() => crowd.offer('send', tiny));
  for (const folder of [receiver.home, join(downloadsOf(receiver), `from-${room.sender.name}`)]) {
    requireSame(tree.path, join(folder, TREE));
  }
  await crowd.stop();
  return { startSeconds: start.seconds, jobs: { 'first copy': first, 'one file longer': longer, unchanged } };
}

async function timed(start: () => RunningProcess): Promise<{ seconds: number; cpuSeconds: number; peakMib: number }> {
  // Otherwise this command's sync would pay for earlier writes.
  execFileSync('sync');
  const cpuBefore = endedProgramSeconds();
  const beganMs = performance.now();
  const command = start();
  let peakMib = 0;
  using _polling = setInterval(() => {
    // It may have ended a moment ago.
    peakMib = orNothing(() => memoryMib(command.pid, 'peak')) ?? peakMib;
  }, MEMORY_POLL_MS);
  const { code, stdout, stderr } = await command.ended(DEADLINE_MS);
  if (code !== 0) throw new Error(`a command ended with ${code}: ${stderr || stdout.trimEnd().split('\n').at(-1)}`);
  return { seconds: (performance.now() - beganMs) / 1000, cpuSeconds: endedProgramSeconds() - cpuBefore, peakMib };
}

function requireSame(original: string, copy: string): void {
  const { status, stdout } = spawnSync('diff', ['--recursive', '--brief', '--no-dereference', original, copy]);
  if (status !== 0) throw new Error(`${copy} differs: ${String(stdout).split('\n')[0]}`);
}
