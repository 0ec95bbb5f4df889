import { getSystemErrorMap } from 'node:util';

const ERRORS = new Map(Array.from(getSystemErrorMap(), ([errno, [code, text]]) => [code, { errno, text }]));

/** Returns an error as Node reports a failed system call. */
export function systemError(code: string, syscall: string, path?: string): NodeJS.ErrnoException {
  const { errno, text } = ERRORS.get(code)!;
  // Most of these errors are expected, and a stack would take longer than the call.
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  const error = new Error(`${code}: ${text}, ${syscall}${path === undefined ? '' : ` '${path}'`}`);
  Error.stackTraceLimit = stackTraceLimit;
  return Object.assign(error, { code, errno, syscall }, path === undefined ? {} : { path });
}
