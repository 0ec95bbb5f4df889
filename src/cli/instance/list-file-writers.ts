// Tells whether a program is still writing a file. Linux only; load it with `loadNative`.
//
// A lease gives an exact answer, but only on a local disk, and only to the file's owner and to root. For other files,
// inotify shows who opens, changes and closes them. It knows nothing of earlier writers, or of other machines.

import { closeSync, constants, openSync, readSync, realpathSync, statfsSync, statSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { hasWriters } from '../../net/linux/file-lease.ts';
import { requiredCall } from '../../net/linux/native-calls.ts';

const inotifyInit: (flags: number) => number = requiredCall('int inotify_init1(int flags)');
const addWatch: (fd: number, path: string, mask: number) => number = requiredCall(
  'int inotify_add_watch(int fd, const char *path, uint32_t mask)',
);
const removeWatch: (fd: number, watch: number) => number = requiredCall('int inotify_rm_watch(int fd, int watch)');

const IN_CLOEXEC = 0o2000000;
const IN_MODIFY = 0x2;
const IN_CLOSE_WRITE = 0x8;
const IN_CLOSE_NOWRITE = 0x10;
const IN_OPEN = 0x20;
const IN_MOVED_TO = 0x80;
const IN_CREATE = 0x100;
const IN_Q_OVERFLOW = 0x4000;
const IN_EXCL_UNLINK = 0x400_0000;
const WATCHED = IN_MODIFY | IN_CLOSE_WRITE | IN_CLOSE_NOWRITE | IN_OPEN | IN_MOVED_TO | IN_CREATE | IN_EXCL_UNLINK;
/** struct inotify_event: the watch, the mask, a cookie, and the length of the name that follows. */
const HEADER_BYTES = 16;
/** Only this kernel writes to these file systems. It also grants leases on others, such as FUSE, whose writers it may never see. */
const LOCAL_DISKS: readonly number[] = Object.values({
  ext: 0xef53,
  xfs: 0x58465342,
  btrfs: 0x9123683e,
  zfs: 0x2fc12fc1,
  f2fs: 0xf2f52010,
  bcachefs: 0xca451a4e,
  tmpfs: 0x01021994,
  ramfs: 0x858458f6,
  overlay: 0x794c7630,
});

export class FileWriters {
  readonly #path: string;
  readonly #fd = inotifyInit(constants.O_NONBLOCK | IN_CLOEXEC);
  readonly #buffer = Buffer.alloc(16 << 10);
  /** The file's folder is watched, so that a new file of the same name is seen from its beginning. */
  #watch = -1;
  #name = '';
  /** These two count since a writer last finished. */
  #opens = 0;
  #isModified = false;
  /** The file as that writer left it. */
  #finishedStamp: string | undefined;

  constructor(path: string) {
    this.#path = path;
    this.poll();
  }

  /** Returns undefined if the system cannot tell. */
  isWriting(): boolean | undefined {
    this.poll();
    const exact = orNothing(() => askForLease(this.#path));
    if (exact !== undefined) return exact;
    if (this.#isModified && this.#opens > 0) return true;
    return this.#finishedStamp === stampOf(this.#path) ? false : undefined;
  }

  /** Call this regularly, because the kernel queues only a limited number of events. */
  poll(): void {
    if (this.#fd < 0) return;
    this.#followLinks();
    for (const { watch, mask, name } of this.#events()) {
      if (mask & IN_Q_OVERFLOW) this.#reset();
      else if (watch === this.#watch && name === this.#name) this.#count(mask);
    }
  }

  close(): void {
    if (this.#fd >= 0) closeSync(this.#fd);
  }

  #followLinks(): void {
    const target = orNothing(() => realpathSync.native(this.#path));
    if (target === undefined) return;
    const watch = addWatch(this.#fd, dirname(target), WATCHED);
    if (watch === this.#watch && basename(target) === this.#name) return;
    if (watch !== this.#watch) removeWatch(this.#fd, this.#watch);
    this.#watch = watch;
    this.#name = basename(target);
    this.#reset();
  }

  #count(mask: number): void {
    if (mask & IN_OPEN) this.#opens++;
    if (mask & IN_CLOSE_NOWRITE) this.#opens = Math.max(0, this.#opens - 1);
    if (mask & (IN_CREATE | IN_MODIFY)) {
      this.#isModified = true;
      this.#finishedStamp = undefined;
    }
    if (mask & (IN_CLOSE_WRITE | IN_MOVED_TO)) this.#reset(stampOf(this.#path));
  }

  #reset(finishedStamp?: string): void {
    this.#opens = 0;
    this.#isModified = false;
    this.#finishedStamp = finishedStamp;
  }

  *#events(): Generator<{ watch: number; mask: number; name: string }> {
    const buffer = this.#buffer;
    for (;;) {
      const bytes = orNothing(() => readSync(this.#fd, buffer));
      if (!bytes) return;
      for (let at = 0; at < bytes; ) {
        const [watch, mask, , nameBytes] = new Int32Array(buffer.buffer, at, 4);
        at += HEADER_BYTES + nameBytes;
        const [name] = buffer.toString('utf8', at - nameBytes, at).split('\0', 1);
        yield { watch, mask, name };
      }
    }
  }
}

function askForLease(path: string): boolean | undefined {
  const fd = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  try {
    const isWriting = hasWriters(fd, path);
    return isWriting || LOCAL_DISKS.includes(statfsSync(path).type) ? isWriting : undefined;
  } finally {
    closeSync(fd);
  }
}

/** Changes with the file's content, but not with its owner or mode. */
function stampOf(path: string): string {
  const stats = orNothing(() => statSync(path));
  return stats ? `${stats.ino} ${stats.size} ${stats.mtimeMs}` : 'unreadable';
}

/** The file may vanish at any time, and reading an empty queue of events fails too. */
function orNothing<Result>(look: () => Result): Result | undefined {
  try {
    return look();
  } catch {
    return undefined;
  }
}
