import { Option } from '@commander-js/extra-typings';
import { KEY_VARIABLE } from '../../../cluster/transport/member-key.ts';
import { port as portNumber } from '../../options/option-values.ts';
import type { OptionsOf } from '../../options/options-of.ts';
import { LINK_PORT, peerRunningCommand, trackerUrls } from '../peer-options.ts';
import { pipeName } from '../pipe.ts';
import { keepEditsOption, updateOption } from '../send/delivery-options.ts';
import { machineTargets } from '../send/machine-targets.ts';
import { withoutKeyOption } from '../sending-key.ts';
import { timeoutOption } from '../timeout-option.ts';
import { dryRunOption, excludeOption, followLinksOption, includeOption } from './source-options.ts';

export function declareShare() {
  return peerRunningCommand('share')
    .description('Share files and folders until Ctrl-C')
    .argument('<path...>', 'Files and folders; a folder is shared as a whole. - reads the standard input')
    .option('--name <name>', 'File name for what - reads', pipeName)
    .option(
      '--watch',
      'Publish a new version whenever it has changed, for machines that run `get --follow` and those of --to',
    )
    .addOption(excludeOption())
    .addOption(includeOption())
    .addOption(followLinksOption())
    .addOption(dryRunOption())
    .option(
      '--link',
      'Also serve it by HTTP at a secret address, for phones and machines without Swarmkeeper, and print a QR code',
    )
    .addOption(new Option('--link-port <n>', LINK_PORT).argParser(portNumber).implies({ link: true }))
    .option('--torrents <folder>', 'Folder for the torrent files (default: "torrents" in the --data folder)')
    .option(
      '--announce <url>',
      'URL of a tracker to put into the torrent, for other BitTorrent clients; may be repeated',
      trackerUrls,
    )
    .option('--private', 'Make the torrent private: peers find each other only through the trackers of --announce')
    .option(
      '--to <machine>',
      'Start the download on other machines that run `swarmkeeper peer`: `all`, a name, an address or a --label; several with commas. Everybody else can get the files too; `send` keeps them private',
      machineTargets,
    )
    .addOption(updateOption())
    .addOption(keepEditsOption())
    .option(
      '--wait',
      'Exit when all machines of --to have everything: with 0, or with 1 and a list of those that do not',
    )
    .option(
      '--key-file <file>',
      `Key for sending (or set ${KEY_VARIABLE}), not the key of the tracker: machines with the same key accept what --to sends without asking`,
    )
    .addOption(withoutKeyOption())
    .addOption(
      new Option(
        '--background',
        'Let your peer share it, start that peer if necessary, and return once it is shared',
      ).conflicts('wait'),
    )
    .addOption(timeoutOption())
    .addHelpText(
      'after',
      '\nOn other machines, `swarmkeeper get` downloads them by name, info hash, magnet link or torrent file.\n' +
        '\nExample:\n  swarmkeeper share big.iso ./photos\n  swarmkeeper share ./photos --link\n  swarmkeeper share ./lesson --watch --to room-7\n  tar c photos | swarmkeeper share - --name photos.tar\n  swarmkeeper share big.iso --to all --wait',
    );
}

export type ShareOptions = OptionsOf<typeof declareShare>;
