import { createInterface } from 'node:readline/promises';
import { Writable } from 'node:stream';
import { Command } from '@commander-js/extra-typings';
import { hashPassword, LONGEST_PASSWORD, SHORTEST_PASSWORD } from '../../../api/peer/remote/password.ts';
import { makeFolder } from '../../../runtime/files/make-folder.ts';
import { PRIVATE_FOLDER } from '../../../runtime/files/private-files.ts';
import { replaceFile } from '../../../runtime/files/replace-file.ts';
import { receiveUserText, UserTextError } from '../../../runtime/files/user-text.ts';
import { LINE_END } from '../../../runtime/text/lines.ts';
import { settingsFolder } from '../../../sharing/base/data-folder/peer-folder.ts';
import { CommandError } from '../../command-error.ts';
import { printLine } from '../../terminal/output.ts';
import { passwordFile } from './remote-pages.ts';

export function passwordCommand() {
  return new Command('password')
    .description('Set the password for using the pages of `swarmkeeper peer` from other machines')
    .option('--data <folder>', "Folder for the peer's own data (default: ~/.local/share/swarmkeeper-peer)")
    .addHelpText(
      'after',
      '\nIt asks for the password, or reads it from a pipe. Only a hash is stored.\n\nExample:\n  swarmkeeper password',
    )
    .action(async ({ data }) => {
      const password = process.stdin.isTTY ? await askTwice() : await readLine();
      if (password.length < SHORTEST_PASSWORD || password.length > LONGEST_PASSWORD) {
        throw new CommandError(
          'BAD_PASSWORD',
          `a password has ${SHORTEST_PASSWORD} to ${LONGEST_PASSWORD} characters; choose another`,
        );
      }
      const folder = settingsFolder(data);
      makeFolder(folder, PRIVATE_FOLDER);
      await replaceFile(passwordFile(folder), await hashPassword(password));
      printLine('The password is set. Next: (re)start the peer with --api-host and an address of this machine.');
    });
}

async function readLine(): Promise<string> {
  try {
    const { text } = await receiveUserText(process.stdin, { isOneLine: true, isExact: true });
    return text.split(LINE_END)[0];
  } catch (cause) {
    if (!(cause instanceof UserTextError)) throw cause;
    throw new CommandError('BAD_PASSWORD', `cannot read the password: ${cause.message}`, { cause });
  }
}

async function askTwice(): Promise<string> {
  const password = await ask('New password:');
  if ((await ask('Again:')) === password) return password;
  throw new CommandError('BAD_PASSWORD', 'the two passwords differ; run the command again');
}

/** Reads a line from the terminal without showing it. */
async function ask(question: string): Promise<string> {
  printLine(question, process.stderr);
  const output = new Writable({ write: (_chunk, _encoding, done) => done() });
  const terminal = createInterface({ input: process.stdin, output, terminal: true });
  try {
    return await new Promise((resolve, reject) => {
      terminal.once('close', () => reject(new CommandError('CANCELLED', 'the password was not changed')));
      void terminal.question('').then(resolve);
    });
  } finally {
    terminal.close();
  }
}
