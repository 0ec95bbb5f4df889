import { loadNative } from '../../net/platform.ts';

const LOOK_MS = 2_000;
/** A smaller change in the memory of the process leaves little to return. */
export const CHANGE_BYTES = 8 * 1024 * 1024;
/** The peer is quiet if its main thread works for less than this share of the time. */
export const QUIET_SHARE = 0.05;

/**
 * Returns freed memory to the system once a peer is quiet, because glibc would keep it. It never collects garbage. V8 does that by
 * itself within two minutes of the work, and idle threads end. Both show as a change in the memory of the process.
 */
export class SpareMemory {
  readonly #usedBytes: () => number;
  readonly #release: () => void;
  /** At the last release. */
  #settledBytes: number;

  constructor(usedBytes: () => number, release: () => void) {
    this.#usedBytes = usedBytes;
    this.#release = release;
    this.#settledBytes = usedBytes();
  }

  /** @param busyShare the share of the time since the last call in which the main thread worked */
  look(busyShare: number): void {
    if (busyShare >= QUIET_SHARE || Math.abs(this.#usedBytes() - this.#settledBytes) < CHANGE_BYTES) return;
    this.#release();
    this.#settledBytes = this.#usedBytes();
  }
}

/** Watches this process until it ends. This affects all its threads, so it is not for the library. */
export function returnSpareMemory(): void {
  const release = () =>
    void loadNative(() => import('../../net/linux/libc.ts')).then((libc) => libc?.releaseFreedMemory());
  const memory = new SpareMemory(process.memoryUsage.rss, release);
  let last = performance.eventLoopUtilization();
  const look = () => {
    memory.look(performance.eventLoopUtilization(last).utilization);
    last = performance.eventLoopUtilization();
  };
  setInterval(look, LOOK_MS).unref();
}
