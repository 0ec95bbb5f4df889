import * as libc from './libc.ts';

/** What the kernel reports about the receive buffer of a socket (SO_MEMINFO). The values are those of the last `update`. */
export class ReceiveBuffer {
  readonly #fd: number;
  readonly #words = new Uint32Array(WORDS);
  /** Datagrams dropped since the socket was opened: the buffer was full, a filter refused them, or their checksum was wrong. */
  dropped = 0;

  constructor(fd: number) {
    this.#fd = fd;
  }

  /** How full the buffer is, 0 to 1. */
  get usedShare(): number {
    return this.#words[BYTES_QUEUED] / this.#words[BYTES_ALLOWED];
  }

  /** Asks the kernel. @returns false if it reports nothing, as before Linux 4.12 */
  update(): boolean {
    const before = this.#words[DROPS];
    if (!libc.readOption(this.#fd, libc.SOL_SOCKET, libc.SO_MEMINFO, this.#words)) return false;
    // The kernel's count wraps at 2^32.
    this.dropped += (this.#words[DROPS] - before) >>> 0;
    return true;
  }
}

/** SK_MEMINFO_VARS, _RMEM_ALLOC, _RCVBUF and _DROPS of linux/sock_diag.h. */
const WORDS = 9;
const BYTES_QUEUED = 0;
const BYTES_ALLOWED = 1;
const DROPS = 8;
