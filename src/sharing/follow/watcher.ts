// The source of `--watch`: shares a path again whenever it has changed and become quiet.

import { join } from 'node:path';
import { CodedError } from '../../runtime/coded-error.ts';
import type { Scope } from '../../runtime/scope.ts';
import type { FolderChoices } from '../base/folder-choices.ts';
import type { PathParts } from '../entries/path-parts.ts';
import { HELD } from '../entries/private-files.ts';
import type { SharedPath, SharePathOptions } from '../entries/share-path.ts';
import type { SavedWatch, VersionSource } from '../entries/version-source.ts';
import { WatchedSource, type WatchParts } from './source/watched-source.ts';

/** `onFound`, `onProgress`, `checkSource` and `signal` apply only to the first version. */
export interface WatchOptions
  extends FolderChoices,
    Pick<SavedWatch, 'trackers'>,
    Pick<SharePathOptions, 'onFound' | 'onProgress' | 'checkSource' | 'signal'>,
    Pick<SharePathOptions, 'networks'>,
    Pick<WatchParts, 'pace' | 'watchFolder'> {}

export interface WatcherParts
  extends Pick<PathParts, 'scope' | 'contents' | 'versions' | 'own' | 'hashes' | 'keys' | 'privateFiles'> {
  share(options: SharePathOptions): Promise<SharedPath>;
}

export interface Watcher {
  readonly source: VersionSource;
  /** Closes the source if it fails. @throws as `WatchedSource.publishFirst` */
  publishFirst(parent: Scope): Promise<SharedPath>;
}

export function watcherOf(saved: SavedWatch, options: WatchOptions, parts: WatcherParts): Watcher {
  const { contents, versions, own, hashes, keys, privateFiles, share } = parts;
  const { path, trackers = [] } = saved;
  const { pace, watchFolder, signal: cancelled } = options;
  /** Defined during `publishFirst`. */
  let first: { shared?: SharedPath } | undefined;
  const watched = new WatchedSource(saved, {
    scope: parts.scope,
    own,
    hashes,
    pace,
    watchFolder,
    onFound: options.onFound,
    content: (sha1) => contents.get(sha1),
    keepPublishing: (key) => versions.keepPublishing(key),
    hasVersions: async () => {
      const key = keys && Buffer.from(keys.keyOf(path, 'public').publicKey).toString('hex');
      return key !== undefined && (await keys?.counter.later({ key, number: 0 })) !== undefined;
    },
    publish: async (source, signal) => {
      if (first) {
        options.checkSource?.(source);
        await privateFiles.noteExcluded(path, source.leftOut, saved);
      }
      const reason = await privateFiles.laterExclusion(path, source.files.table, false);
      if (reason !== undefined) throw new CodedError(HELD, reason);
      const onProgress = first && options.onProgress;
      const tiers = trackers.map((url) => [url]);
      const shared = await share({ source, signal, ...(onProgress && { onProgress }), trackers: tiers });
      requireFrom(path, shared);
      if (first) first.shared = shared;
      return shared.content.sha1;
    },
  });
  return {
    source: watched,
    async publishFirst(parent) {
      cancelled?.throwIfAborted();
      const scope = parent.child();
      cancelled?.addEventListener('abort', () => void scope.close(cancelled.reason), { signal: scope.signal });
      first = {};
      try {
        await watched.publishFirst(scope);
        return first.shared!;
      } catch (error) {
        watched.close();
        throw error;
      } finally {
        first = undefined;
        await scope.close();
      }
    },
  };
}

/** A peer has each content only once. */
function requireFrom(path: string, { content: { download, sharedPath, folder, sha1 } }: SharedPath): void {
  if (!download || sharedPath === path) return;
  const other = join(folder, download.savedAs);
  const how = sharedPath ? `shares the same files from ${other}` : `has downloaded the same files to ${other}`;
  const message = `${path} cannot be published, because the peer ${how}; remove ${sha1} first`;
  throw new CodedError('ELSEWHERE', message);
}
