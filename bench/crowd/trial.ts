import { type Room, type RoomMachine, verifyCopies } from '../../test/network/crowd/room.ts';
import { processSeconds, programsRest } from '../cpu-use.ts';
import { memoryMib } from '../memory-use.ts';
import { type Payload, placePayload } from './payload.ts';
import type { System } from './systems.ts';

/** Work and packets count for at least this long after the job, because closing connections is a part of it. */
const AFTERMATH_MS = 1_000;

/** Those of a receiver are the mean of all receivers, and NaN if the system has no running peers. */
export interface Figures {
  /** From the start of the job until its end, and until the last machine reported the file. */
  readonly seconds: number;
  readonly lastSeconds: number;
  readonly processorMs: number;
  /** Private memory at the end of the job. */
  readonly memoryMib: number;
  readonly packets: number;
  /** Bytes that left the sender, with all headers, relative to the file. */
  readonly copies: number;
  /** The same for the bytes that crossed the air. NaN in a wired room. */
  readonly airCopies: number;
}

/** Hands out a new file or folder. @throws Error if the job fails, or a copy differs */
export async function runTrial(room: Room, system: System, payload: Payload): Promise<Figures> {
  const to = room.receivers;
  const mean = (read: (machine: RoomMachine) => number) => to.reduce((sum, each) => sum + read(each), 0) / to.length;
  const ofPeers = (read: (pid: number) => number) =>
    mean((each) => (system.pidOf ? read(system.pidOf(each)) : Number.NaN));
  const readCounters = () => {
    const packets = room.lan.receivedPackets();
    return {
      processorMs: ofPeers(processSeconds) * 1000,
      packets: mean((machine) => packets.get(machine)!),
      sentBytes: room.lan.sentBytes().get(room.sender)!,
      airBytes: room.airBytes(),
    };
  };

  const file = placePayload(room, payload);
  system.prepare?.(file);
  await programsRest();
  const before = readCounters();
  const beganMs = performance.now();
  const arrivals = await system.handOut(file);
  const endedMs = performance.now();
  const memory = ofPeers((pid) => memoryMib(pid, 'private'));
  await programsRest(AFTERMATH_MS);
  const after = readCounters();

  verifyCopies(file, arrivals);
  return {
    seconds: (endedMs - beganMs) / 1000,
    lastSeconds: (Math.max(...arrivals.map(({ atMs }) => atMs)) - beganMs) / 1000,
    processorMs: after.processorMs - before.processorMs,
    memoryMib: memory,
    packets: after.packets - before.packets,
    copies: (after.sentBytes - before.sentBytes) / file.bytes,
    airCopies: (after.airBytes - before.airBytes) / file.bytes,
  };
}
