import { InvalidArgumentError, Option } from '@commander-js/extra-typings';
import type { OptionsOf } from '../../options/options-of.ts';
import { peerAddresses, peerRunningCommand } from '../peer-options.ts';
import { seedRatioOption, seedTimeOption } from '../seeding-options.ts';
import { timeoutOption } from '../timeout-option.ts';

const NOT_FOR_FEEDS = [
  'peer',
  'files',
  'sequential',
  'overwrite',
  'update',
  'previous',
  'follow',
  'atomic',
  'publisher',
  'name',
  'sha256',
  'header',
  'share',
  'seed',
];

const NOT_FOR_DRY_RUNS = ['background', 'feed', 'follow', 'update', 'previous', 'atomic', 'overwrite'];
const OWN_LIMIT = "The files stay (default: the peer's setting)";

export function declareGet() {
  return peerRunningCommand('get')
    .description(
      'Download files and keep sharing them until Ctrl-C; a file from a URL only with --share. Interrupted downloads resume',
    )
    .argument(
      '[content...]',
      'Name as listed by `swarmkeeper contents`, info hash (sha1), magnet link, link of `share --link`, path or URL of a torrent file, or URL of any other file',
    )
    .option('-o, --output <folder>', 'Download folder; - writes a single file to the standard output, and exits', '.')
    .option('--peer <host:port>', 'Address of a peer that has the file or folder; may be repeated', peerAddresses)
    .option('--files <pattern...>', "Download only these files and subfolders, such as '*.mkv' or 'photos/2026'")
    .option('--sequential', 'Download in order, and without temporary names, so that you can open a file early')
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
      'Keep the download in sync with its publisher; wait if nobody shares it yet. Files that you edit or add are kept',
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
    .option('--name <name>', 'For a URL: the name for the file (default: the end of the URL)')
    .option(
      '--sha256 <digest>',
      'For the URL of a file: its SHA-256, or the path or URL of a list such as SHA256SUMS, to verify the file',
    )
    .option(
      '--header <line>',
      "For a URL: a request header, such as 'Authorization: Bearer TOKEN', or @FILE with such lines; may be repeated",
      // A parser's error would print the secret.
      (line: string, earlier: string[] = []) => [...earlier, line],
    )
    .option(
      '--share',
      'For the URL of a file: copy it from neighbours that have its SHA-256, and share it with everybody in the network',
    )
    .addOption(
      new Option(
        '--feed <source>',
        'Download and seed all that an RSS or Atom feed lists, or a folder of torrent files, and keep following it',
      ).conflicts(NOT_FOR_FEEDS),
    )
    .option(
      '--remove-retired',
      'With the --feed of a Swarmkeeper tracker: remove retired releases, and delete the unchanged files that were downloaded for it',
    )
    .option('--no-seed', 'Exit when the download is complete instead of sharing it')
    .addOption(seedRatioOption(OWN_LIMIT))
    .addOption(seedTimeOption(OWN_LIMIT))
    .addOption(
      new Option(
        '--dry-run',
        'Show what a torrent contains, and which of its files in the folder are whole; exit with 1 unless all are. Writes nothing',
      ).conflicts(NOT_FOR_DRY_RUNS),
    )
    .addOption(
      new Option(
        '--background',
        'Hand the download to your background peer, starting it if necessary, and return',
      ).conflicts('seed'),
    )
    .addOption(timeoutOption())
    .addHelpText(
      'after',
      '\nExample:\n  swarmkeeper get big.iso -o ./downloads --no-seed\n  swarmkeeper get lesson --follow\n  swarmkeeper get https://example.org/model.bin --sha256 SHA256SUMS\n  swarmkeeper get --feed http://tracker.example.org:6969/torrents/feed.xml -o seeds --background\n  swarmkeeper get backup.tar -o - | tar x',
    );
}

function key(value: string): string {
  if (/^[0-9a-f]{64}$/i.test(value)) return value.toLowerCase();
  throw new InvalidArgumentError('A key has 64 hexadecimal digits.');
}

export type GetOptions = OptionsOf<typeof declareGet>;
