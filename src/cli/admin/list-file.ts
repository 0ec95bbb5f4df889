import { fileProblem } from '../../runtime/files/file-problem.ts';
import { readUserText, receiveUserText } from '../../runtime/files/user-text.ts';
import { CommandError } from '../command-error.ts';
import { expandHome } from '../options/home-paths.ts';

/** Enough for more info-hashes or users than a cluster can hold. Anything longer is some other file. */
const MAX_FILE_BYTES = 256 << 20;

/** Reads a list to import. @param path `-` for stdin @throws {CommandError} */
export async function readListFile(path: string): Promise<string> {
  const options = { maxBytes: MAX_FILE_BYTES };
  try {
    return (path === '-' ? await receiveUserText(process.stdin, options) : readUserText(expandHome(path), options))
      .text;
  } catch (cause) {
    const error = cause as NodeJS.ErrnoException;
    throw new CommandError(error.code ?? 'UNKNOWN', `${path}: ${fileProblem(error)}`, { cause });
  }
}
