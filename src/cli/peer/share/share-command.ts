import type { CommandUnknownOpts } from '@commander-js/extra-typings';
import { START_ENVIRONMENT } from '../../start-environment.ts';
import { PIPE } from '../pipe.ts';
import { refuseTimeout } from '../timeout-option.ts';
import { declareShare, type ShareOptions } from './share-options.ts';

export function shareCommand() {
  return declareShare().action(async (paths, options, command) => {
    if (options.private && !options.announce) {
      command.error('error: nobody can find a private torrent without a tracker; name one with --announce URL');
    }
    if (options.private && options.to) {
      command.error(
        'error: --to does not work with --private, because peers of a private torrent meet only at its trackers',
      );
    }
    if (options.wait && !options.to) command.error('error: --wait needs --to: say which machines to wait for');
    if (options.update || options.keepEdits) checkUpdate(paths, options, command);
    if (!options.wait) refuseTimeout(command, 'use it with --to and --wait');
    checkPipe(paths, options, command);
    if (options.watch) checkWatch(paths, options, command);
    const { sharePaths } = await import('./share-paths.ts');
    await sharePaths(paths, options, command);
  });
}

/** @throws {CommanderError} for what does not work with --update and --keep-edits */
function checkUpdate(paths: readonly string[], options: ShareOptions, command: CommandUnknownOpts): void {
  const flag = options.keepEdits ? '--keep-edits' : '--update';
  if (!options.to) command.error(`error: ${flag} needs --to: say which machines to update`);
  if (options.watch) command.error(`error: --watch updates the machines already, and keeps edits; leave out ${flag}`);
  if (paths.includes(PIPE)) {
    command.error(`error: ${flag} needs the same path each time; save the input, and share that file`);
  }
}

/** @throws {CommanderError} for what does not work with --watch */
function checkWatch(paths: readonly string[], options: ShareOptions, command: CommandUnknownOpts): void {
  const refuse = (other: string, why: string) => command.error(`error: --watch does not work with ${other}: ${why}`);
  if (paths.includes(PIPE)) refuse('-', 'the standard input cannot change; save it, and watch that file');
  if (options.private) refuse('--private', 'a private torrent cannot be followed');
  if (options.wait) refuse('--wait', 'watching never ends');
  if (options.link) refuse('--link', 'a link is for one version');
}

/** @throws {CommanderError} for wrong usage of `-` and --name */
function checkPipe(paths: readonly string[], options: ShareOptions, command: CommandUnknownOpts): void {
  const isPiped = paths.includes(PIPE);
  if (isPiped && options.name === undefined) command.error('error: - needs --name: say what to call the file');
  // The variable may be meant for a tracker.
  if (!isPiped && options.name !== undefined && options.name !== START_ENVIRONMENT.SWARMKEEPER_NAME) {
    command.error('error: --name is only for -; files and folders are shared under their own names');
  }
  if (isPiped && options.dryRun) command.error('error: --dry-run does not work with -; it lists files on the disk');
  if (isPiped && options.background && options.announce) {
    command.error('error: - with --background does not work with --announce; save the input, and share that file');
  }
}
