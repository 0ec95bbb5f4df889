import { fileProblem } from '../../runtime/files/file-problem.ts';
import { CommandError } from '../command-error.ts';

export const ADMIN_TOKEN_VARIABLE = 'SWARMKEEPER_ADMIN_TOKEN';
export const VIEWER_TOKEN_VARIABLE = 'SWARMKEEPER_VIEWER_TOKEN';
/** Each instance makes an admin token, and keeps it in this file of its data folder. */
export const OPERATOR_TOKEN_FILE = 'operator.token';
/** Shortest token, characters. One that can be guessed is worse than none. */
const SHORTEST_TOKEN = 16;

/**
 * Returns the token that allows changes, from the file, or else from the environment, or undefined if there is none.
 * @throws {CommandError} BAD_ADMIN_TOKEN
 */
export function adminToken(file: string | undefined): Promise<string | undefined> {
  return readToken('admin token', 'BAD_ADMIN_TOKEN', file, ADMIN_TOKEN_VARIABLE);
}

/** Does the same for the token that allows only reading. @throws {CommandError} BAD_VIEWER_TOKEN */
export function viewerToken(file: string | undefined): Promise<string | undefined> {
  return readToken('viewer token', 'BAD_VIEWER_TOKEN', file, VIEWER_TOKEN_VARIABLE);
}

async function readToken(
  what: string,
  code: string,
  file: string | undefined,
  variable: string,
): Promise<string | undefined> {
  let text = process.env[variable] ?? '';
  if (file === undefined && text === '') return undefined;
  if (file !== undefined) {
    const { readUserText } = await import('../../runtime/files/user-text.ts');
    try {
      text = readUserText(file).text.trim();
    } catch (error) {
      throw new CommandError(code, `cannot read the ${what} in ${file}: ${fileProblem(error as Error)}`, {
        cause: error,
      });
    }
  }
  if (text.length < SHORTEST_TOKEN || !/^[\x21-\x7e]+$/.test(text)) {
    throw new CommandError(
      code,
      `${file ?? variable} must contain one ${what} of at least ${SHORTEST_TOKEN} printable ASCII characters without spaces`,
    );
  }
  return text;
}
