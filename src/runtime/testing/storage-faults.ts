import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import {
  closeSync,
  fstatSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  readSync,
  renameSync,
  rmSync,
  statfsSync,
  truncateSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { TestContext } from 'node:test';

// Real faults for tests of all code that stores files: full or read-only disks and damaged bytes.

const folders: string[] = [];

// A test may still need its files in its own hooks. And where files share a process, `after` would run only after the first file.
process.on('exit', () => {
  for (const folder of folders) rmSync(folder, { recursive: true, force: true });
});

/** Creates a folder that is removed when the process ends. */
export function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'swarmkeeper-'));
  folders.push(folder);
  return folder;
}

export interface SmallDisk {
  readonly folder: string;
  /** Makes the file system read-only. */
  readOnly(): void;
  grow(size: string): void;
}

/**
 * Mounts a file system for one test. If mounting is not permitted, the test is skipped; with `CI=true` it fails.
 * @param size in the format of `mount -t tmpfs -o size=`
 */
export function smallDisk(t: TestContext, size: string): SmallDisk | undefined {
  const folder = mkdtempSync(join(tmpdir(), 'swarmkeeper-disk-'));
  t.after(() => {
    spawnSync('umount', ['--lazy', folder]);
    rmSync(folder, { recursive: true, force: true });
  });
  const mounted = spawnSync('mount', ['-t', 'tmpfs', '-o', `size=${size}`, 'swarmkeeper-test', folder], {
    encoding: 'utf8',
  });
  if (mounted.status !== 0) {
    const reason = `needs the right to mount a small tmpfs; run it as root: ${mounted.stderr ?? mounted.error}`;
    if (process.env.CI === 'true') throw new Error(reason);
    t.skip(reason);
    return undefined;
  }
  const remount = (options: string) => {
    const result = spawnSync('mount', ['-o', `remount,${options}`, folder], { encoding: 'utf8' });
    if (result.status !== 0) throw new Error(`remount failed: ${result.stderr}`);
  };
  return { folder, readOnly: () => remount('ro'), grow: (to) => remount(`size=${to}`) };
}

export interface FreezableDisk {
  readonly folder: string;
  /**
   * Drops all writes that were not synced, as a power cut does, and mounts the file system again.
   * @param closeFiles is called once the power has gone. No file may be open after that
   */
  losePower(closeFiles?: () => void): void;
  /** Returns the bytes that have reached the device, with those of the journal. */
  writtenBytes(): number;
  /**
   * Freezes the file system. Writers then wait in the kernel, where no signal can end them, until the result is disposed of or
   * this process ends.
   */
  freeze(): Promise<AsyncDisposable>;
}

/**
 * Creates a real file system that can hang or lose power, for one test. If that is not possible, the test is skipped; with `CI=true` it fails.
 */
export function freezableDisk(t: TestContext, parent = tmpdir()): FreezableDisk | undefined {
  const place = mkdtempSync(join(parent, 'swarmkeeper-frozen-'));
  const image = join(place, 'image');
  const folder = join(place, 'mounted');
  t.after(() => {
    spawnSync('umount', ['--lazy', folder]);
    rmSync(place, { recursive: true, force: true });
  });
  mkdirSync(folder);
  closeSync(openSync(image, 'w'));
  truncateSync(image, FREEZABLE_BYTES);
  const steps = [
    ['mkfs.ext4', '-q', '-b', '4096', '-E', 'lazy_itable_init=0,lazy_journal_init=0', image],
    ['mount', '-o', 'loop', image, folder],
  ];
  for (const [program, ...args] of steps) {
    const { status, stderr, error } = spawnSync(program, args, { encoding: 'utf8' });
    if (status === 0) continue;
    const reason = `needs a file system that can be frozen: run it as root, with e2fsprogs and util-linux: ${error ?? stderr}`;
    if (process.env.CI === 'true') throw new Error(reason);
    t.skip(reason);
    return undefined;
  }
  return {
    folder,
    freeze: () => freeze(folder),
    losePower: (closeFiles) => losePower(image, folder, closeFiles),
    writtenBytes: () => writtenBytes(folder),
  };
}

export interface FailingDisk extends FreezableDisk {
  /** Makes the device fail every write to a block that was never written, as a thin volume does when its pool is full. */
  failWrites(): void;
  repair(): void;
  /** Writes everything that is in the cache. */
  sync(): void;
}

/** Creates a real file system whose device can fail, for one test. It is skipped like `freezableDisk`. */
export function failingDisk(t: TestContext): FailingDisk | undefined {
  const pool = smallDisk(t, String(POOL_BYTES));
  const disk = pool && freezableDisk(t, pool.folder);
  if (!pool || !disk) return undefined;
  const image = join(dirname(disk.folder), 'image');
  // The file system itself must not fail, so all blocks get their room first. Trimming takes it back from the free ones.
  const thinOut = () => {
    execFileSync('fallocate', ['--length', String(FREEZABLE_BYTES), image]);
    execFileSync('fstrim', [disk.folder]);
  };
  thinOut();
  let restoreRequests = () => {};
  t.after(() => restoreRequests());
  return {
    ...disk,
    sync: () => execFileSync('sync', ['--file-system', disk.folder]),
    losePower(closeFiles) {
      disk.losePower(closeFiles);
      thinOut();
    },
    failWrites() {
      restoreRequests = splitRequests(disk.folder);
      const { bavail, bsize } = statfsSync(pool.folder);
      pool.grow(String(POOL_BYTES - bavail * bsize));
    },
    repair() {
      pool.grow(String(POOL_BYTES));
      restoreRequests();
      restoreRequests = () => {};
    },
  };
}

/**
 * A loop device reports success if its file takes only the beginning of a request. So each request gets one block.
 * @returns a function that undoes this
 */
function splitRequests(folder: string): () => void {
  const setting = `${deviceOf(folder)}/queue/max_sectors_kb`;
  const before = readFileSync(setting);
  writeFileSync(setting, '4');
  return () => writeFileSync(setting, before);
}

function deviceOf(folder: string): string {
  return `/sys/dev/block/${execFileSync('mountpoint', ['--fs-devno', folder], { encoding: 'utf8' }).trim()}`;
}

function losePower(image: string, folder: string, closeFiles?: () => void): void {
  // EXT4_IOC_SHUTDOWN with EXT4_GOING_FLAGS_NOLOGFLUSH: neither data nor the journal is written any more.
  const script = 'import fcntl, os, struct, sys; fcntl.ioctl(os.open(sys.argv[1], 0), 0x8004587d, struct.pack("I", 2))';
  execFileSync('python3', ['-c', script, folder]);
  closeFiles?.();
  execFileSync('umount', [folder]);
  // A mount namespace of another test may still hold the dead file system, and the same image would lead back to it.
  execFileSync('cp', ['--sparse=always', image, `${image}.new`]);
  renameSync(`${image}.new`, image);
  execFileSync('mount', ['-o', 'loop', image, folder]);
}

function writtenBytes(folder: string): number {
  execFileSync('sync', ['--file-system', folder]);
  const fields = readFileSync(`${deviceOf(folder)}/stat`, 'utf8')
    .trim()
    .split(/\s+/);
  return Number(fields[WRITTEN_SECTORS_FIELD]) * SECTOR_BYTES;
}

const WRITTEN_SECTORS_FIELD = 6;
const SECTOR_BYTES = 512;

async function freeze(folder: string): Promise<AsyncDisposable> {
  // The script unfreezes the file system when its input ends, which also happens when this process ends.
  const script = 'fsfreeze --freeze "$1" && echo frozen; cat > /dev/null; fsfreeze --unfreeze "$1"';
  const guard = spawn('sh', ['-c', script, 'sh', folder], { stdio: ['pipe', 'pipe', 'inherit'] });
  const ended = once(guard, 'close');
  const [first] = await Promise.race([once(guard.stdout, 'data'), ended]);
  if (!String(first).startsWith('frozen')) throw new Error(`the file system at ${folder} cannot be frozen`);
  return {
    async [Symbol.asyncDispose]() {
      guard.stdin.end();
      await ended;
    },
  };
}

const FREEZABLE_BYTES = 128 << 20;
/** A power cut copies the image. */
const POOL_BYTES = 3 * FREEZABLE_BYTES;

const PAGE_BYTES = 4096;

/** Overwrites page `page` (counted from 1) of a SQLite file with garbage, if the file has that page. */
export function damagePage(path: string, page: number): void {
  const fd = openSync(path, 'r+');
  try {
    const at = (page - 1) * PAGE_BYTES;
    if (fstatSync(fd).size < at + PAGE_BYTES) return;
    const bytes = Buffer.alloc(PAGE_BYTES);
    readSync(fd, bytes, 0, PAGE_BYTES, at);
    for (let i = 0; i < PAGE_BYTES; i++) bytes[i] ^= 0xa5;
    writeSync(fd, bytes, 0, PAGE_BYTES, at);
  } finally {
    closeSync(fd);
  }
}
