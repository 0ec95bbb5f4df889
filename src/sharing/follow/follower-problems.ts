import { join } from 'node:path';
import type { PeerContent } from '../../peer/content/peer-content.ts';
import { databaseOf } from '../../peer/disk/databases/database-files.ts';
import { upgradeAdvice } from '../base/protocol.ts';
import type { SourceProblem } from '../entries/version-source.ts';
import { isCachePath } from '../update/stage/program-caches.ts';
import type { ForeignMember } from '../versions/foreign-members.ts';

/**
 * Returns why a followed download does not arrive, or cannot be followed.
 * @param hasKey true once its publisher is known
 */
export function problemOfContent(content: PeerContent, hasKey: boolean): SourceProblem | undefined {
  const { name = content.sha1, reason, reasonCode: code = 'PAUSED', state, version, versionDispute } = content;
  if (reason !== undefined)
    return { code, message: code === 'OTHER_PUBLISHER' ? reason : `${name} is incomplete: ${reason}` };
  if (content.stall?.code === 'FILE_OPEN') return { code: 'FILE_OPEN', message: content.stall.message };
  if (hasKey) return undefined;
  if (versionDispute !== undefined) return { code: 'DISPUTED', message: versionDispute };
  if (content.isPrivate) return { code: 'NO_VERSIONS', message: `${name} is private, so it cannot be followed` };
  if (state !== 'seeding' || version) return undefined;
  const why = 'none of its peers knows a version of it. Its publisher must share it with a current Swarmkeeper';
  return { code: 'NO_VERSIONS', message: `${name} is complete, but cannot be followed: ${why}` };
}

/** @param had the number of the version that is whole in the folder */
export function problemOfNewest(path: string, newest: number, had: number | undefined): SourceProblem {
  const what = `${path} ${had === undefined ? '' : `has version ${had}, and `}waits for version ${newest}`;
  const message = `${what}: no peer sends all of it. It arrives when its publisher or a complete copy can be reached`;
  return { code: 'INCOMPLETE', message };
}

export function problemOfPublisher(path: string, { host, protocol }: ForeignMember): SourceProblem {
  const message = `${path} gets no new versions from its publisher at ${host}: ${upgradeAdvice(protocol)}`;
  return { code: 'NEEDS_UPGRADE', message };
}

/** Returns whether a followed download lacks files that an update must restore. */
export function hasDeletions({ download }: PeerContent): boolean {
  if (!download?.userModified.some(({ isMissing }) => isMissing)) return false;
  const pathOf = (index: number) => download.info.files.textOf(index);
  const edited = new Set(download.userModified.flatMap(({ index, isMissing }) => (isMissing ? [] : pathOf(index))));
  // SQLite deletes the companions of a database when it closes the database. The published ones would damage an edited
  // database.
  return download.userModified.some(
    ({ index, isMissing }) => isMissing && !edited.has(databaseOf(pathOf(index)) ?? ''),
  );
}

/** Returns what the user must know of the edits that stay in a followed download. */
export function problemOfEdits({ download, folder }: PeerContent): SourceProblem | undefined {
  const edited = download?.userModified.flatMap(({ index, isMissing }) =>
    isMissing ? [] : download.info.files.at(index),
  );
  // Otherwise each `git status` would be reported.
  const [first, ...more] = edited?.filter(({ path }) => !isCachePath(path.join('/'))) ?? [];
  if (!first) return undefined;
  const what = more.length > 0 ? `and ${more.length} more were` : 'was';
  const path = join(folder, ...first.path);
  const message = `${path} ${what} edited here. An edit is not passed on, and stays until the publisher changes its file`;
  return { code: 'EDITED', message };
}
