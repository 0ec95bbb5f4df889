import type { CountedDisk } from '../counted-disk.ts';
import { processSeconds } from '../cpu-use.ts';
import { MIB, watchMemory } from '../memory-use.ts';

/** What one process used in its window. */
export interface Usage {
  readonly seconds: number;
  readonly coreShare: number;
  readonly bytesPerSecond: number;
  /** The most private memory. */
  readonly memoryMib: number;
}

/** What a cluster used for a load. */
export interface Cost {
  /** The master comes first. */
  readonly instances: readonly Usage[];
  /** Answered changes per second. */
  readonly rate: number;
  readonly latency?: { readonly medianMs: number; readonly p99Ms: number };
  /** What was wrong with the answers. */
  readonly problems?: readonly string[];
}

export interface Window {
  readonly seconds: number;
  /** The idle time before it. */
  readonly warmUpSeconds: number;
}

export interface Member extends Pick<CountedDisk, 'writtenBytes'> {
  readonly pid: number;
}

/**
 * Starts watching the members from outside.
 * @param seconds of the load. Work that follows it is added to these seconds.
 * @returns a function that stops, and returns their usage with the master's first
 */
export function watchUsage(members: readonly Member[], masterPid: number, seconds: number): () => Usage[] {
  const ordered = members.toSorted((a, b) => Number(b.pid === masterPid) - Number(a.pid === masterPid));
  const watches = ordered.map((member) => watchMember(member, seconds));
  return () => watches.map((stop) => stop());
}

function watchMember({ pid, writtenBytes }: Member, seconds: number): () => Usage {
  const bytesBefore = writtenBytes();
  const cpuBefore = processSeconds(pid);
  const memory = watchMemory(pid);
  return () => {
    memory[Symbol.dispose]();
    return {
      seconds,
      coreShare: (processSeconds(pid) - cpuBefore) / seconds,
      bytesPerSecond: (writtenBytes() - bytesBefore) / seconds,
      memoryMib: memory.peakBytes() / MIB,
    };
  };
}
