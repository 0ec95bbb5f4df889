import { loadNative } from '../../net/platform.ts';

/** Building a list of this many objects leaves tens of megabytes of garbage, which is worth a collection. */
export const LONG_LIST = 50_000;

/**
 * Frees the unused memory of this thread now, and returns it to the system. V8 would keep it until the thread allocates much more.
 * This pauses the thread for a time that grows with its live objects. It does nothing in a build of Node without the inspector.
 */
export async function collectGarbage(): Promise<void> {
  if (!process.features.inspector) return;
  // Such a session stays inside the process. Unlike `gc()`, it needs no flag of V8, which a library must not change.
  const { Session } = await import('node:inspector/promises');
  const session = new Session();
  try {
    session.connect();
    await session.post('HeapProfiler.collectGarbage');
  } catch {
    // Node's permission model forbids the inspector. The memory is then freed later.
  } finally {
    // The answer arrives within a task of the inspector, which must end before the session does.
    setImmediate(() => session.disconnect());
  }
  (await loadNative(() => import('../../net/linux/libc.ts')))?.releaseFreedMemory();
}
