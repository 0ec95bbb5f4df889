import { Command } from '@commander-js/extra-typings';
import { findPeer } from '../../../api/peer/client/find-peer.ts';
import { KEY_VARIABLE, readMemberKey } from '../../../cluster/transport/member-key.ts';
import { PeerError } from '../../../peer/control/peer-error.ts';
import {
  fingerprintOf,
  savedKey,
  savedKeyFile,
  saveKey,
  shortFingerprint,
} from '../../../peer/control/saved-settings.ts';
import { printError, printJson, printLine } from '../../terminal/output.ts';
import { dataOfPeer, stopCall } from '../running/peer-data.ts';
import { describeRunningPeer } from '../running/peer-description.ts';

export function keyCommand() {
  return new Command('key')
    .description('Save the key for sending, so that your peer and all commands use it, or show which one is saved')
    .argument('[file]', 'File from `swarmkeeper keygen`; not the key of a tracker')
    .option('--forget', 'Delete the saved copy of the key')
    .option('--data <folder>', "Folder for the peer's own data (default: ~/.local/share/swarmkeeper-peer)")
    .option('--json', 'Print one JSON object')
    .addHelpText(
      'after',
      '\nMachines with the same key accept files from each other without asking.\n' +
        '`peer --background --key-file FILE` saves the key too.\n`--without-key` ignores it for one command.\n' +
        '\nExample:\n  swarmkeeper key lab.key',
    )
    .action(async (file, { forget, json, ...which }, command) => {
      if (forget && file !== undefined) command.error('error: --forget takes no file; give only one of them');
      const data = await dataOfPeer(which);
      if (forget) saveKey(data, null);
      else if (file !== undefined) saveKey(data, readMemberKey(file, {})!);
      const saved = savedKey(data);
      const key = saved && shortFingerprint(fingerprintOf(saved));
      if (json) printJson({ event: 'saved-key', key, file: saved && savedKeyFile(data) });
      else if (key === null) printLine('No key is saved. `swarmkeeper key FILE` saves one.');
      else {
        printLine(`Your commands use the key with the fingerprint ${key}.`);
        printLine(`It is saved in ${savedKeyFile(data)}`);
      }
      if (process.env[KEY_VARIABLE]) printError(`But ${KEY_VARIABLE} is set here, and takes precedence.`);
      if (forget || file !== undefined) await tellRunningPeer(data);
      const peer = await describeRunningPeer(data);
      if (peer === undefined || peer.key === key) return;
      printError(`Your running peer still has ${peer.key === null ? 'no key' : `the key ${peer.key}`}.`);
      printError(`To change that, end it with \`${stopCall(data)}\`, and start it again.`);
      if (peer.key !== null) printError('If a service or a configuration file gives it --key-file, change that too.');
    });
}

/** A peer that refuses keeps its key, which the command then reports. */
async function tellRunningPeer(data: string | undefined): Promise<void> {
  const running = await findPeer(data);
  try {
    // Releases up to 0.5.0 read the key only when they start.
    if (running?.note.release) await running.peer.reloadKey();
  } catch (error) {
    if (!(error instanceof PeerError) || !['OVERRULED', 'NOT_NOW'].includes(error.code)) throw error;
  } finally {
    await running?.peer.close();
  }
}
