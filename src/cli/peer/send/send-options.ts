import { Option } from '@commander-js/extra-typings';
import { KEY_VARIABLE } from '../../../cluster/transport/member-key.ts';
import type { OptionsOf } from '../../options/options-of.ts';
import { peerRunningCommand } from '../peer-options.ts';
import { withoutKeyOption } from '../sending-key.ts';
import { dryRunOption, excludeOption, followLinksOption, includeOption } from '../share/source-options.ts';
import { timeoutOption } from '../timeout-option.ts';
import { keepEditsOption, updateOption } from './delivery-options.ts';
import { machineTargets } from './machine-targets.ts';

export function declareSend() {
  return peerRunningCommand('send')
    .description('Send files and folders to chosen machines, encrypted, and wait until all have them')
    .argument('<path...>', 'Files and folders; a folder is sent as a whole')
    .requiredOption(
      '--to <machine>',
      'A machine that runs `swarmkeeper peer`: its name or address, a --label, or `all`; several with commas',
      machineTargets,
    )
    .addOption(excludeOption())
    .addOption(includeOption())
    .addOption(followLinksOption())
    .addOption(dryRunOption())
    .option(
      '--key-file <file>',
      `Key for sending (or set ${KEY_VARIABLE}): machines with the same key accept without asking. Make it with \`swarmkeeper keygen\`, and do not use the key of the tracker`,
    )
    .addOption(withoutKeyOption())
    .addOption(
      new Option('--confirm', 'Confirm the code of each machine, even if you have saved a key').conflicts('background'),
    )
    .addOption(updateOption())
    .addOption(keepEditsOption())
    .option(
      '--background',
      'Let your peer send it, start that peer if necessary, and return without waiting. Machines that are off get it when they return, within 8 days. Needs a key',
    )
    .addOption(new Option('--wait', 'The default').conflicts('background').hideHelp())
    .addOption(timeoutOption())
    .addHelpText(
      'after',
      '\nOnly the recipients learn the names and get the bytes. Without a key, both sides show a code. You confirm that it is\n' +
        'the same, and then the other user accepts. Scripts and --background need a key; see `swarmkeeper key --help`.\n' +
        'The exit code is 0 if every machine has every byte.\n' +
        '\nExample:\n  swarmkeeper send answer.txt --to teacher\n  swarmkeeper send exam/ --to room-7 --keep-edits --key-file lab.key',
    );
}

export type SendOptions = OptionsOf<typeof declareSend>;
