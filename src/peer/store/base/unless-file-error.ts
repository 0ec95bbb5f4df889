import { FileError } from '../../disk/file-layer.ts';

/** Returns the result of `act`, or undefined if it throws a `FileError`. */
export function unlessFileError<Result>(act: () => Result): Result | undefined {
  try {
    return act();
  } catch (error) {
    if (error instanceof FileError) return undefined;
    throw error;
  }
}
