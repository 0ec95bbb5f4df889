/** A loop device with an ext4 of its own. Its sector count includes the journal, which `write_bytes` of a process misses. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

export interface CountedDisk extends Disposable {
  /** Where it is mounted. */
  readonly folder: string;
  /** Syncs the file system, and returns the bytes that the device has been given so far. */
  writtenBytes(): number;
}

/** The image is sparse. */
const IMAGE_BYTES = 64 * 2 ** 30;
/** The kernel would otherwise initialise the inode tables and the journal later, during the measurement. */
const MKFS_ARGS = ['-q', '-b', '4096', '-N', '8192', '-J', 'size=64', '-E', 'lazy_itable_init=0,lazy_journal_init=0'];
/** See Documentation/block/stat.rst of Linux. */
const WRITTEN_SECTORS_FIELD = 6;
const SECTOR_BYTES = 512;

/** Mounts `FOLDER.img` at the folder, and creates both if they are missing. Needs root. */
export function mountCountedDisk(folder: string): CountedDisk {
  const image = `${folder}.img`;
  mkdirSync(folder, { recursive: true });
  if (!existsSync(image)) {
    writeFileSync(image, '');
    truncateSync(image, IMAGE_BYTES);
    execFileSync('mkfs.ext4', [...MKFS_ARGS, image]);
  }
  execFileSync('mount', ['-o', 'loop', image, folder]);
  const device = execFileSync('mountpoint', ['--fs-devno', folder], { encoding: 'utf8' }).trim();
  const unmount = (): void => {
    process.off('exit', unmount);
    execFileSync('umount', ['--lazy', folder]);
  };
  // After Ctrl-C, this must precede the removal of scratch folders.
  process.prependListener('exit', unmount);
  return {
    folder,
    writtenBytes() {
      execFileSync('sync', ['--file-system', folder]);
      const fields = readFileSync(join('/sys/dev/block', device, 'stat'), 'utf8')
        .trim()
        .split(/\s+/);
      return Number(fields[WRITTEN_SECTORS_FIELD]) * SECTOR_BYTES;
    },
    [Symbol.dispose]: unmount,
  };
}
