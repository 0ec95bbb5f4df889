// Lets a plain `up --lan` return to the cluster that this machine was last a member of, or start one that was restored since.

import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Launch } from '../../../api/launch-schemas.ts';
import { KEY_FILE, optionsInFolder, sameCommand } from '../../../api/warnings/launch-commands.ts';
import { plainText } from '../../../api/warnings/phrase.ts';
import { KEY_VARIABLE } from '../../../cluster/transport/member-key.ts';
import { CommandError } from '../../command-error.ts';
import { formatCommand } from '../../terminal/format-command.ts';
import { hasInstances } from '../instance-folders.ts';
import { forRestoredData, restoreToStart } from '../restored-folders.ts';
import { programName } from './own-launch.ts';
import { pastLaunches, withChildren } from './past-launches.ts';

/** The options of an `up --lan` that names no member. */
export interface PlainUp {
  /** The folder of --data, or the cluster's default folder. */
  readonly folder: string;
  readonly hasData: boolean;
  /** Whether the user has named the cluster. */
  readonly hasCluster: boolean;
  readonly hasKey: boolean;
}

/** Returns the options that this `up --lan` needs beside its own. @throws as `launchToRepeat` */
export function optionsToAdd(plain: PlainUp): Launch['options'] {
  const { folder, hasData, hasKey } = plain;
  const restored = hasData ? undefined : restoreToStart(folder);
  if (restored === undefined) return launchToRepeat(plain)?.options ?? [];
  const last = lastUpIn(withChildren(folder));
  if (last !== undefined) {
    if (!hasKey) requireKeyFile(last);
    return optionsInFolder(forRestoredData(last), restored);
  }
  const keyFile = join(folder, KEY_FILE);
  return [...(existsSync(keyFile) ? [['--key-file', keyFile]] : []), ['--data', restored]];
}

/**
 * Returns the earlier `up --lan` whose options this one needs to find its cluster; undefined if its own options are enough.
 * @throws {CommandError} OTHER_DATA if it would found a cluster beside the data of another one; NO_KEY
 */
export function launchToRepeat(plain: PlainUp): Launch | undefined {
  const { folder, hasData, hasKey } = plain;
  const last = lastUpIn(hasData ? [folder] : withChildren(folder));
  if (last === undefined) {
    if (!hasData && !hasInstances(folder)) refuseBesideOtherData(plain);
    return undefined;
  }
  const { keyFile, folder: lastFolder } = last.up!;
  if (!hasKey) requireKeyFile(last);
  const isFounder = keyFile === join(folder, KEY_FILE) && !last.options.some(([flag]) => flag === '--member');
  return lastFolder === folder && (hasKey || isFounder) ? undefined : last;
}

function requireKeyFile({ up }: Launch): void {
  if (up?.keyFile !== null) return;
  throw new CommandError(
    'NO_KEY',
    `the cluster in ${up.folder} had its key in ${KEY_VARIABLE}; set that again, or give the key with --key-file FILE`,
  );
}

function lastUpIn(folders: readonly string[]): Launch | undefined {
  const isHere = ({ up }: Launch) => up?.isLan && folders.includes(up.folder) && hasInstances(up.folder);
  return pastLaunches(folders).find(({ launch, isMoved }) => !isMoved && isHere(launch))?.launch;
}

function refuseBesideOtherData({ folder, hasCluster }: PlainUp): void {
  const found = `To found a new cluster instead, run \`${formatCommand([programName(), 'up', '--lan', '--data', folder])}\` with your other options`;
  // A data folder may lack the record of its start, for example if its instance has never reached its cluster.
  const used = withChildren(folder).find(hasInstances);
  if (used !== undefined) {
    throw new CommandError(
      'OTHER_DATA',
      `this machine already has the data of an instance in ${used}. To return to its cluster, use the same command as before, with --member and --key-file if this machine joined another one. ${found}`,
    );
  }
  const other = hasCluster ? undefined : lastUpIn(withChildren(dirname(folder)).flatMap(withChildren));
  if (other !== undefined) {
    throw new CommandError(
      'OTHER_DATA',
      `this machine belongs to the cluster ${other.cluster}. To return to it, run ${plainText(sameCommand(other))}. ${found}`,
    );
  }
}
