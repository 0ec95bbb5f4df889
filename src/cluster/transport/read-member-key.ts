import { fileProblem } from '../../runtime/files/file-problem.ts';
import { readUserText } from '../../runtime/files/user-text.ts';
import { KEY_VARIABLE, type MemberKey, MemberKeyError, parseMemberKey } from './member-key.ts';

/** A key file is one line. Anything much longer is some other file. */
const LONGEST_FILE_BYTES = 4096;

/**
 * Reads the key of this instance from the file, or else from the variable. Returns undefined if neither is given.
 * @throws {MemberKeyError} if the file cannot be read or the key is invalid
 */
export function readMemberKey(
  keyFile: string | undefined,
  environment: NodeJS.ProcessEnv,
  variable = KEY_VARIABLE,
): MemberKey | undefined {
  if (keyFile !== undefined) {
    let text: string;
    try {
      ({ text } = readUserText(keyFile, { maxBytes: LONGEST_FILE_BYTES }));
    } catch (cause) {
      throw new MemberKeyError(`cannot read the key file ${keyFile}: ${fileProblem(cause as Error)}`, { cause });
    }
    return parseMemberKey(text, keyFile);
  }
  const given = environment[variable];
  return given === undefined || given === '' ? undefined : parseMemberKey(given, variable);
}
