import { CodedError } from '../runtime/coded-error.ts';

/** Exit codes of every command. */
export const EXIT_DONE = 0;
export const EXIT_FAILED = 1;
export const EXIT_WRONG_USAGE = 2;

/** A command failed. The message says what is wrong and what to do. */
export class CommandError extends CodedError {
  override readonly name = 'CommandError';
}
