import { getSystemErrorName } from 'node:util';
import koffi from 'koffi';
import { markAsNative } from '../../runtime/threads/native-threads.ts';

// The only way to the functions of the C library. A function may be missing there (musl, old versions), or in the kernel (old
// releases, the filters of containers). Both look the same to callers: the call fails with ENOSYS, and they take another way.
// Importing this file fails if koffi has no binary for this system.

markAsNative();

const library = koffi.load(null);
const { ENOSYS, EPERM } = koffi.os.errno as Record<string, number>;

/**
 * Declares a function that returns -1 on failure.
 * @param prototype in C, such as `int close(int fd)`
 */
export function nativeCall<Arguments extends unknown[]>(prototype: string): (...values: Arguments) => number {
  try {
    return library.func(prototype);
  } catch {
    return () => {
      koffi.errno(ENOSYS);
      return -1;
    };
  }
}

/**
 * Like `nativeCall`, but the function runs on a thread of Node's pool.
 * @returns a function whose `read` gets the result. Only there do `isMissingCall` and `callError` know about this call
 */
export function backgroundCall<Arguments extends unknown[]>(prototype: string) {
  const call = nativeCall<Arguments>(prototype) as ((...values: Arguments) => number) & {
    async?: (...values: unknown[]) => void;
  };
  return <Result>(values: Arguments, read: (result: number) => Result): Promise<Result> =>
    new Promise((resolve) => {
      const settle = (error: unknown, result: number) =>
        resolve(error ? Promise.reject(error) : Promise.try(read, result));
      if (call.async) call.async(...values, settle);
      else settle(undefined, call(...values));
    });
}

/**
 * Declares a function without which its module is useless.
 * @throws if the process lacks it, so that `loadNative` returns undefined for the module
 */
export function requiredCall<Arguments extends unknown[], Result>(prototype: string): (...values: Arguments) => Result {
  return library.func(prototype);
}

/** Returns a pointer to a function, for another one that takes a callback. @throws if the process lacks it */
export function addressOfCall(name: string): unknown {
  return library.symbol(name);
}

/** Returns whether the call that has just returned `result` does not exist here. Filters of containers often answer EPERM. */
export function isMissingCall(result: number): boolean {
  if (result !== -1) return false;
  const errno = koffi.errno();
  return errno === ENOSYS || errno === EPERM;
}

/** Returns the error of the call that has just failed, with the system's `code`. */
export function callError(call: string): Error & { code: string } {
  const code = getSystemErrorName(-koffi.errno());
  return Object.assign(new Error(`${code}: ${call}`), { code });
}
