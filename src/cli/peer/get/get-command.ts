import type { CommandUnknownOpts } from '@commander-js/extra-typings';
import { isTyped } from '../../options/configuration.ts';
import { PIPE } from '../pipe.ts';
import { refuseTimeout } from '../timeout-option.ts';
import { declareGet, type GetOptions } from './get-options.ts';
import { urlOptionsOf } from './url-options.ts';

export function getCommand() {
  return declareGet().action(async (contents, options, command) => {
    const wanted = [...new Set(contents)];
    if (options.feed !== undefined) {
      checkFeed(wanted, options, command);
      const { getFeed } = await import('./get-feed.ts');
      await getFeed(options.feed, options, command);
      return;
    }
    if (wanted.length === 0) command.error("error: missing required argument 'content'");
    if (isTyped('--remove-retired')) command.error('error: --remove-retired works only with --feed');
    if (options.background) refuseTimeout(command, 'leave out --background');
    if (options.follow) checkFollow(options, command);
    if (options.dryRun) {
      checkDryRun(wanted, options, command);
      // Here, --name says under which name the copy lies in the folder, so it works for a torrent file too.
      const { name: _, ...others } = options;
      const forUrls = urlOptionsOf(wanted, others, command);
      const { getDryRun } = await import('./get-dry-run.ts');
      await getDryRun(wanted, { ...options, ...forUrls });
      return;
    }
    const forUrls = urlOptionsOf(wanted, options, command);
    if (options.output === PIPE) {
      checkPipe(wanted, options, command);
      const { getToPipe } = await import('./get-to-pipe.ts');
      await getToPipe(wanted[0], options, {
        ...forUrls,
        saveAs: options.name,
        peers: options.peer,
        files: options.files,
        timeoutMs: options.timeout,
      });
      return;
    }
    const { getToFolder } = await import('./get-to-folder.ts');
    await getToFolder(wanted, { ...options, ...forUrls }, command);
  });
}

/** @throws {CommanderError} for what does not work with --feed */
function checkFeed(wanted: readonly string[], { feed, output }: GetOptions, command: CommandUnknownOpts): void {
  if (feed === '') command.error('error: --feed is empty; give the URL of a feed, or a folder of torrent files');
  if (wanted.length > 0) command.error('error: --feed takes one URL or folder, and no other content');
  if (output === PIPE) command.error('error: --feed does not work with -o -; give -o a folder');
  refuseTimeout(command, 'a feed never ends');
}

/** @throws {CommanderError} for what does not work with --dry-run */
function checkDryRun(wanted: readonly string[], options: GetOptions, command: CommandUnknownOpts): void {
  const { output, name } = options;
  if (output === PIPE) command.error('error: --dry-run does not work with -o -; give -o the folder to check');
  if (name !== undefined && wanted.length > 1) command.error('error: one name fits only one torrent; name only one');
  const other = (['sha256', 'publisher'] as const).find((option) => options[option] !== undefined);
  if (other) command.error(`error: --dry-run checks only the hashes in a torrent; leave out --${other}`);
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
  if (wanted.length > 1) command.error('error: -o - writes a single file; name only one');
  if (json) command.error('error: -o - does not work with --json, because both use the standard output');
  if (background) command.error('error: -o - does not work with --background; give -o a folder');
  if (update || previous || atomic)
    command.error('error: -o - keeps no download that could be updated; give -o a folder');
  if (publisher) command.error('error: -o - cannot check --publisher before it writes; give -o a folder');
  // A stranger's bytes could control the terminal.
  if (process.stdout.isTTY) command.error('error: -o - does not write to a terminal; add `> FILE` or `| PROGRAM`');
}
