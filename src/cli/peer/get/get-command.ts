import { type CommandUnknownOpts, InvalidArgumentError, Option } from '@commander-js/extra-typings';
import type { OptionsOf } from '../../options/options-of.ts';
import { peerAddresses, peerRunningCommand } from '../peer-options.ts';
import { PIPE } from '../pipe.ts';

function declare() {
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
    .addHelpText(
      'after',
      '\nExample:\n  swarmkeeper get big.iso -o ./downloads --no-seed\n  swarmkeeper get lesson --follow\n  swarmkeeper get backup.tar -o - | tar x',
    );
}

function key(value: string): string {
  if (/^[0-9a-f]{64}$/i.test(value)) return value.toLowerCase();
  throw new InvalidArgumentError('A key has 64 hexadecimal digits.');
}

export type GetOptions = OptionsOf<typeof declare>;

export function getCommand() {
  return declare().action(async (contents, options, command) => {
    const wanted = [...new Set(contents)];
    if (options.follow) checkFollow(options, command);
    if (options.output === PIPE) {
      checkPipe(wanted, options, command);
      const { getToPipe } = await import('./get-to-pipe.ts');
      await getToPipe(wanted[0], options, { peers: options.peer, files: options.files });
      return;
    }
    const { getToFolder } = await import('./get-to-folder.ts');
    await getToFolder(wanted, options, command);
  });
}

/** @throws {CommanderError} for what does not work with --follow */
function checkFollow({ output, seed }: GetOptions, command: CommandUnknownOpts): void {
  if (output === PIPE) command.error('error: --follow does not work with -o -; give -o a folder');
  if (!seed)
    command.error('error: --follow never ends, so it does not work with --no-seed; to update once, use --update');
}

/** @throws {CommanderError} for wrong usage of `-o -` */
function checkPipe(
  wanted: readonly string[],
  { json, background, update, previous, atomic, publisher }: GetOptions,
  command: CommandUnknownOpts,
): void {
  if (wanted.length > 1) command.error('error: -o - writes a single file; name only one content');
  if (json) command.error('error: -o - does not work with --json, because both use the standard output');
  if (background) command.error('error: -o - does not work with --background; give -o a folder');
  if (update || previous || atomic)
    command.error('error: -o - keeps no download that could be updated; give -o a folder');
  if (publisher) command.error('error: -o - cannot check --publisher before it writes; give -o a folder');
  // A stranger's bytes could control the terminal.
  if (process.stdout.isTTY) command.error('error: -o - does not write to a terminal; add `> FILE` or `| PROGRAM`');
}
