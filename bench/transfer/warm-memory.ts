import { readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import koffi from 'koffi';

const libc = koffi.load('libc.so.6');
const mmap = libc.func('intptr_t mmap(intptr_t at, size_t bytes, int access, int flags, int fd, int64_t offset)');
const munmap = libc.func('int munmap(intptr_t at, size_t bytes)');
const madvise = libc.func('int madvise(intptr_t at, size_t bytes, int advice)');

// See mman.h.
const PROT_READ_WRITE = 3;
const MAP_PRIVATE_ANONYMOUS = 0x22;
const MAP_FAILED = -1;
const MADV_HUGEPAGE = 14;
const MADV_POPULATE_WRITE = 23;

const HUGE_PAGE_BYTES = 2 ** 21;
/** Memory to keep free in advance. It covers what is used between two checks, and matters little if the host takes it. */
const AHEAD_BYTES = 2 ** 27;
/** The host reclaims memory every two seconds, so this covers two rounds. */
const HOST_MS = 5_000;
const LOOK_MS = 5;

/**
 * Provides memory that the host has not reclaimed. The host of a virtual machine takes free memory away every two seconds, and
 * getting a GiB back costs up to two CPU seconds, which is more than the transfer itself. So this class allocates memory
 * before a trial and frees it bit by bit as the trial needs it. Before the trial it waits until the host has reclaimed the
 * rest. (Without that, 4 of 12 transfers of 1.5 s lost 130 to 380 MiB and up to a quarter of their speed.)
 */
export class WarmMemory {
  readonly #end: number;
  #usedBefore = 0;
  #timer: NodeJS.Timeout | undefined;
  #at: number;
  #given = 0;

  /** Allocates memory and waits until the host has reclaimed the rest. @throws Error if there is not enough */
  static async take(bytes: number): Promise<WarmMemory> {
    const memory = new WarmMemory(bytes);
    await delay(HOST_MS);
    return memory;
  }

  private constructor(bytes: number) {
    const length = Math.ceil(bytes / HUGE_PAGE_BYTES) * HUGE_PAGE_BYTES;
    this.#at = Number(mmap(0, length, PROT_READ_WRITE, MAP_PRIVATE_ANONYMOUS, -1, 0));
    if (this.#at === MAP_FAILED) throw new Error(`there are no ${length} bytes of memory for a trial`);
    this.#end = this.#at + length;
    // These only improve speed, and older systems lack them, so failures are ignored.
    madvise(this.#at, length, MADV_HUGEPAGE);
    madvise(this.#at, length, MADV_POPULATE_WRITE);
  }

  /** From now on, frees as much memory as the system uses. */
  giveWhatIsUsed(): void {
    this.#usedBefore = usedBytes();
    this.#giveMore();
    this.#timer = setInterval(() => this.#giveMore(), LOOK_MS);
  }

  /** Frees the rest. */
  release(): void {
    clearInterval(this.#timer);
    this.#give(this.#end - this.#at);
  }

  #giveMore(): void {
    // Memory that we have not freed yet counts as used as well.
    const used = usedBytes() + this.#given - this.#usedBefore;
    const wanted = Math.min(used + AHEAD_BYTES - this.#given, this.#end - this.#at);
    this.#give(Math.floor(wanted / HUGE_PAGE_BYTES) * HUGE_PAGE_BYTES);
  }

  #give(bytes: number): void {
    if (bytes <= 0) return;
    munmap(this.#at, bytes);
    this.#at += bytes;
    this.#given += bytes;
  }
}

/**
 * Memory used by files and programs. Total minus free would be wrong: for a moment it includes memory that the host is taking.
 */
function usedBytes(): number {
  const text = readFileSync('/proc/meminfo', 'utf8');
  const kib = USES.map((name) => Number(new RegExp(`^${name}:\\s+(\\d+) kB$`, 'm').exec(text)?.[1]));
  return kib.reduce((sum, each) => sum + each) * 1024;
}

const USES = ['Cached', 'Buffers', 'AnonPages', 'Slab', 'PageTables'];
