import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { loadNative } from '../../../net/platform.ts';

const LOOK_MS = 2_000;
/** Less growth is not worth a pause. */
export const GROWTH_BYTES = 96 * 1024 * 1024;
/** The peer is quiet if its main thread works for less than this share of the time. */
export const QUIET_SHARE = 0.05;

/**
 * Returns memory to the system once a peer has become quiet after much work, such as a start with thousands of contents. V8 and glibc
 * would keep it for a long time. This pauses the main thread for up to a second, so it happens only once after each growth.
 */
export class SpareMemory {
  readonly #usedBytes: () => number;
  readonly #release: () => void;
  #leastBytes: number;

  constructor(usedBytes: () => number, release: () => void) {
    this.#usedBytes = usedBytes;
    this.#release = release;
    this.#leastBytes = usedBytes();
  }

  /** @param busyShare the share of the time since the last call in which the main thread worked */
  look(busyShare: number): void {
    const bytes = this.#usedBytes();
    this.#leastBytes = Math.min(this.#leastBytes, bytes);
    if (busyShare >= QUIET_SHARE || bytes - this.#leastBytes < GROWTH_BYTES) return;
    this.#release();
    this.#leastBytes = this.#usedBytes();
  }
}

/** Watches this process until it ends. This changes a flag of V8, so it is not for the library. */
export function returnSpareMemory(): void {
  const memory = new SpareMemory(process.memoryUsage.rss, release);
  let last = performance.eventLoopUtilization();
  const look = () => {
    memory.look(performance.eventLoopUtilization(last).utilization);
    last = performance.eventLoopUtilization();
  };
  setInterval(look, LOOK_MS).unref();
}

function release(): void {
  setFlagsFromString('--expose-gc');
  // Only this kind of collection also shrinks the heap.
  runInNewContext('gc')({ type: 'major', flavor: 'last-resort' });
  void loadNative(() => import('../../../net/linux/libc.ts')).then((libc) => libc?.releaseFreedMemory());
}
