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

/** Ends the process after its `exit` listeners, without waiting for look-ups of names. These cannot be cancelled. */
export async function exitDespiteLookUps(): Promise<void> {
  const libc = await loadNative(() => import('../net/linux/libc.ts'));
  if (!libc) return;
  process.on('exit', (code) => libc.exitAtOnce(code));
  await Promise.all([process.stdout, process.stderr].map((stream) => new Promise((done) => stream.write('', done))));
  process.exit();
}
