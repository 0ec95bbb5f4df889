import { constants } from 'node:fs';
import koffi from 'koffi';
import { nativeCall } from '../../net/linux/native-calls.ts';
import { SYSTEM_CLOCK } from '../../runtime/clock.ts';
import { mayHaveHoles } from './holes.ts';
import { fcntl } from './linux-file-calls.ts';
import { writeAll } from './write-bytes.ts';

// Writes that bypass the page cache (O_DIRECT). They take a fraction of the CPU time, and do not push the user's
// other files out of memory. They still need a sync. Load this with `loadNative`.

const fstatfs: (fd: number, found: Uint32Array) => number = nativeCall('int fstatfs(int fd, void *found)');

const F_GETFL = 3;
const F_SETFL = 4;
/** ext4 and XFS. Other file systems refuse such writes, only pretend, or make each one wait for a server. */
export const FILE_SYSTEMS: ReadonlySet<number> = new Set([0xef53, 0x58465342]);
/** `struct statfs`, which begins with the type. */
const fileSystem = new Uint32Array(64);

/** Offsets, lengths and addresses in memory must be multiples of the disk's sectors. */
const SECTOR_BYTES = 4096;
/** Each write waits for the disk, which is not worth it for fewer bytes. */
const LEAST_BYTES = 256 * 1024;

/**
 * A slower disk is the limit of a download. It does better with the page cache, which gives it many writes at a time.
 */
const LEAST_BYTES_PER_MS = 300_000;
/** How far a disk may fall behind that speed. */
export const MOST_LAG_MS = 500;

/** The direct writes of one content. */
export class DirectWrites {
  readonly #now: () => number;
  /** Never decreases again once it exceeds MOST_LAG_MS. */
  #lagMs = 0;

  constructor(now = SYSTEM_CLOCK.now) {
    this.#now = now;
  }

  /**
   * Writes within the length of an open file.
   * @param bytes from `alignedBuffers`
   * @returns false if the bytes must be written in the usual way
   * @throws the system's error
   */
  write(fd: number, offset: number, bytes: Uint8Array): boolean {
    const { length } = bytes;
    const fits = length >= LEAST_BYTES && length % SECTOR_BYTES === 0 && offset % SECTOR_BYTES === 0;
    if (!fits || this.#lagMs > MOST_LAG_MS || mayHaveHoles(bytes, offset)) return false;
    if (koffi.address(bytes) % BigInt(SECTOR_BYTES) !== 0n) return false;
    if (fstatfs(fd, fileSystem) !== 0 || !FILE_SYSTEMS.has(fileSystem[0])) return false;
    const flags = fcntl(fd, F_GETFL, 0);
    if (flags < 0 || fcntl(fd, F_SETFL, flags | constants.O_DIRECT) !== 0) return false;
    const beganMs = this.#now();
    try {
      writeAll(fd, bytes, offset);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EINVAL') throw error;
      // The disk has larger sectors.
      this.#lagMs = Number.POSITIVE_INFINITY;
      return false;
    } finally {
      fcntl(fd, F_SETFL, flags);
    }
    this.#lagMs = Math.max(0, this.#lagMs + this.#now() - beganMs - length / LEAST_BYTES_PER_MS);
    return true;
  }
}
