import { callError, nativeCall } from '../../../net/linux/native-calls.ts';

// Load this with `loadNative`.

const lseek: (fd: number, offset: number, whence: number) => number = nativeCall(
  'int64_t lseek(int fd, int64_t offset, int whence)',
);

const SEEK_DATA = 3;

/** Returns the end of the hole at `offset`: `offset` itself if there is none or the system cannot tell, Infinity if no data follows. */
export function endOfHole(fd: number, offset: number): number {
  const data = lseek(fd, offset, SEEK_DATA);
  if (data >= 0) return Number(data);
  return callError('lseek').code === 'ENXIO' ? Number.POSITIVE_INFINITY : offset;
}
