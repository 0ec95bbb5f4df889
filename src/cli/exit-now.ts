import { loadNative } from '../net/platform.ts';
import { hasNativeChildren } from '../runtime/threads/native-threads.ts';

/**
 * Ends the process even if some of its threads wait for a disk that hangs. `process.exit` would wait for those threads, and then
 * not even another signal could stop the process. The blocked threads stay in the kernel until the disk responds.
 */
export async function exitNow(code: number): Promise<void> {
  (await loadNative(() => import('../net/linux/libc.ts')))?.exitAtOnce(code);
  process.exit(code);
}

/** From now on, the process ends in the same way if it exits while a thread with native calls still runs. Node would terminate that thread. */
export async function guardExit(): Promise<void> {
  const libc = await loadNative(() => import('../net/linux/libc.ts'));
  process.on('exit', (code) => {
    if (hasNativeChildren()) libc?.exitAtOnce(code);
  });
}
