import { InvalidArgumentError, Option } from '@commander-js/extra-typings';
import type { OptionsOf } from '../../options/options-of.ts';
import { peerAddresses, peerRunningCommand } from '../peer-options.ts';
import { timeoutOption } from '../timeout-option.ts';

export function declareGet() {
  return peerRunningCommand('get')
    .description('Download files and keep sharing them until Ctrl-C. Interrupted downloads resume')
    .argument(
      '<content...>',
      'Name or beginning of a name as listed by `swarmkeeper contents`, sha1, magnet link, link of `share --link`, or path or URL of a torrent file',
    )
    .option('-o, --output <folder>', 'Download folder; - writes a single file to the standard output, and exits', '.')
    .option('--peer <host:port>', 'Address of a peer that has the content; may be repeated', peerAddresses)
    .option(
      '--files <pattern...>',
      "Download only these files and folders of the content, such as '*.mkv' or 'photos/2026'",
    )
    .option('--sequential', 'Download in order, and give files their names from the start')
    .option('--overwrite', 'Replace existing files of yours that have the same names')
    .addOption(
      new Option(
        '--update',
        'Bring the earlier download to the new version in place; your edits and files are kept',
      ).conflicts('overwrite'),
    )
    .addOption(
      new Option('--previous', 'Undo the last update of the download with this name').conflicts([
        'update',
        'follow',
        'atomic',
        'overwrite',
        'files',
        'publisher',
      ]),
    )
    .option(
      '--follow',
      'Wait for its publisher, and keep it at the newest version. Files that you edit or add are kept',
    )
    .addOption(
      new Option(
        '--atomic',
        'For programs that need whole versions: make the path a link to a read-only folder, and switch that link at each update',
      ).conflicts(['overwrite', 'files']),
    )
    .option(
      '--publisher <key>',
      'Download only versions from the publisher with this key, which `share --watch` prints',
      key,
    )
    .option('--no-seed', 'Exit when the download is complete instead of sharing it')
    .addOption(
      new Option('--background', 'Let your peer download it, start that peer if necessary, and return').conflicts(
        'seed',
      ),
    )
    .addOption(timeoutOption())
    .addHelpText(
      'after',
      '\nExample:\n  swarmkeeper get big.iso -o ./downloads --no-seed\n  swarmkeeper get lesson --follow\n  swarmkeeper get backup.tar -o - | tar x',
    );
}

function key(value: string): string {
  if (/^[0-9a-f]{64}$/i.test(value)) return value.toLowerCase();
  throw new InvalidArgumentError('A key has 64 hexadecimal digits.');
}

export type GetOptions = OptionsOf<typeof declareGet>;
