import { fileProblem } from '../../../runtime/files/file-problem.ts';
import { readUserText } from '../../../runtime/files/user-text.ts';
import { TransportError } from '../member-transport.ts';
import { type BrokerLogin, LOGIN_VARIABLE } from './broker-address.ts';

/** A login file is one line. Anything much longer is some other file. */
const LONGEST_FILE_BYTES = 4096;

/**
 * Reads `USER:PASSWORD` from the file, or else from SWARMKEEPER_BROKER_LOGIN. Returns undefined if neither is given.
 * @throws {TransportError} BAD_LOGIN if the file cannot be read or the text has another form
 */
export function readBrokerLogin(file: string | undefined, environment: NodeJS.ProcessEnv): BrokerLogin | undefined {
  if (file === undefined) {
    const given = environment[LOGIN_VARIABLE];
    return given === undefined || given === '' ? undefined : parseLogin(given, LOGIN_VARIABLE);
  }
  let text: string;
  try {
    ({ text } = readUserText(file, { maxBytes: LONGEST_FILE_BYTES, isExact: true }));
  } catch (cause) {
    const why = fileProblem(cause as Error);
    throw new TransportError('BAD_LOGIN', `cannot read the broker's login from ${file}: ${why}`, { cause });
  }
  return parseLogin(text, file);
}

function parseLogin(text: string, source: string): BrokerLogin {
  // Empty lines do not count. A space at the end of the line belongs to the password.
  const line = text.replace(/^\s*[\r\n]|[\r\n]\s*$/g, '');
  const colon = line.indexOf(':');
  if (colon < 1 || colon === line.length - 1 || /[\r\n]/.test(line)) {
    throw new TransportError('BAD_LOGIN', `${source} must contain one line: USER:PASSWORD`);
  }
  return { user: line.slice(0, colon), password: line.slice(colon + 1) };
}
