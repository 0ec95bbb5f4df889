// glibc 2.27 to 2.40 can lose the signal that wakes one of several waiting threads (its bug 25847). A request to Node's thread pool then
// waits until the next one wakes a thread, and a program that awaits it makes no next one. So a timer does. All threads of a process
// share the pool, so one timer serves them all.
//
// Node reveals the version of glibc only in a diagnostic report, which costs more than minutes of this timer.

/** The longest delay that a lost signal causes. */
export const GUARD_INTERVAL_MS = 1_000;
/** Requests pile up while all threads of the pool wait for a disk that hangs. */
const MAX_PENDING = 16;

let guards = 0;
let pending = 0;
let timer: NodeJS.Timeout | undefined;

/** Keeps Node's thread pool moving until the result is disposed of. It does not keep the process alive. */
export function guardThreadPool(): Disposable {
  const guard = new DisposableStack();
  if (process.platform !== 'linux') return guard;
  guards++;
  timer ??= setInterval(wakeThread, GUARD_INTERVAL_MS).unref();
  guard.defer(() => {
    guards--;
    stopIfUnused();
  });
  return guard;
}

function wakeThread(): void {
  if (pending === MAX_PENDING) return;
  pending++;
  // Unlike a file operation, this needs no permission and no disk.
  process.getBuiltinModule('node:crypto').randomBytes(1, () => {
    pending--;
    stopIfUnused();
  });
}

/** The signal for our own request may be lost too, and that request would keep the process alive. */
function stopIfUnused(): void {
  if (guards > 0 || pending > 0) return;
  clearInterval(timer);
  timer = undefined;
}
