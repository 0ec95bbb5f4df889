import { type ClusterStatus, NotMasterError } from '../../../cluster/replicated-log.ts';
import { LEVELS } from '../../base/feature-levels.ts';
import type { PrivateChange } from '../../base/user-records.ts';
import { PrivateChangeError } from './private-change-error.ts';

/** Returns the feature level that a change needs. Members below it would ignore a part of the change. */
export function levelOf({ site, users, contents, removeContents, totals, removeClients }: PrivateChange): number {
  const isNew =
    site?.maxDownloads ||
    site?.deniedClientPrefixes?.length ||
    users?.some(({ maxDownloads }) => typeof maxDownloads === 'number') ||
    contents?.some(({ secondHash }) => secondHash) ||
    removeContents?.length ||
    totals?.length ||
    removeClients;
  return isNew ? LEVELS.presentClients : LEVELS.privateTracker;
}

/** Returns why the cluster does not have a level yet, or undefined if it has. */
export function levelProblem({ featureLevel, master, members }: ClusterStatus, level: number): Error | undefined {
  if (featureLevel >= level) return undefined;
  // An instance learns the level from the master, which raises it a moment after the last member is upgraded.
  if (master === undefined) return new NotMasterError(undefined);
  if (members.every(({ supportedLevel = 0 }) => supportedLevel >= level)) {
    return new PrivateChangeError('NOT_MASTER', 'the cluster is about to raise its feature level; try again');
  }
  const what = level === LEVELS.privateTracker ? 'a private tracker' : 'this request';
  return new PrivateChangeError(
    'OLD_MEMBERS',
    `${what} needs feature level ${level}, and the cluster has level ${featureLevel}; ` +
      `upgrade every member to release ${RELEASES[level]} or later, or remove those that are dead`,
  );
}

const RELEASES: Readonly<Record<number, string>> = {
  [LEVELS.privateTracker]: '0.3.0',
  [LEVELS.presentClients]: '0.4.0',
  [LEVELS.blocking]: '0.9.0',
};
