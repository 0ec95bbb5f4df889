import { Command } from '@commander-js/extra-typings';
import { KEY_VARIABLE } from '../../../cluster/transport/member-key.ts';
import { readMemberKey } from '../../../cluster/transport/read-member-key.ts';
import {
  fingerprintOf,
  savedKey,
  savedKeyFile,
  saveKey,
  shortFingerprint,
} from '../../../sharing/base/data-folder/saved-settings.ts';
import { printError, printJson, printLine } from '../../terminal/output.ts';
import { dataOfPeer, stopCall } from '../running/peer-data.ts';
import { describeRunningPeer } from '../running/peer-description.ts';

export function keyCommand() {
  return new Command('key')
    .description('Save the key for sending, so that all commands find it, or show which one is saved')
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
      const running = describeRunningPeer(data);
      // The key may have leaked, so `--forget` waits for no peer.
      if (!forget) await running.catch(refuseOtherRelease);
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
      const peer = await running;
      if (peer === undefined || peer.key === key) return;
      printError(`Your running peer still has ${peer.key === null ? 'no key' : `the key ${peer.key}`}.`);
      printError(`To change that, end it with \`${stopCall(data)}\`, and start it again.`);
      if (peer.key !== null) printError('If a service or a configuration file gives it --key-file, change that too.');
    });
}

function refuseOtherRelease(error: { code?: string }): void {
  if (error.code === 'OTHER_RELEASE') throw error;
}
