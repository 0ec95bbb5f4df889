import { nativeCall } from './native-calls.ts';

const mallopt: (parameter: number, value: number) => number = nativeCall('int mallopt(int parameter, int value)');

const M_TRIM_THRESHOLD = -1;
const M_MMAP_THRESHOLD = -3;
/** The value with which glibc begins. */
const THRESHOLD_BYTES = 128 << 10;

/**
 * Makes glibc take large blocks from the system, and return them when they are freed. By default it raises that threshold to the largest
 * block ever freed. Each thread then keeps twice as much, and buffers take memory before they are used.
 *
 * It affects the whole process, so call it before threads start, and never in the library. It does not suit code that allocates large
 * buffers all the time, since each gets fresh pages.
 * @param bytes the length from which a block counts as large
 * @param keptBytes of free memory that a thread may keep at the end of its heap
 */
export function fixMallocThresholds(bytes = THRESHOLD_BYTES, keptBytes = bytes): void {
  mallopt(M_MMAP_THRESHOLD, bytes);
  mallopt(M_TRIM_THRESHOLD, keptBytes);
}
