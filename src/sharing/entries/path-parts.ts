import type { ContentList } from '../../peer/content/content-list.ts';
import type { DownloadManager } from '../../peer/content/download-manager.ts';
import type { Discovery } from '../../peer/discovery/discovery.ts';
import type { OwnData } from '../../peer/disk/tree/own-data.ts';
import type { HashMemory } from '../../peer/store/create-torrent/hash-memory.ts';
import type { Scope } from '../../runtime/scope.ts';
import type { Updates } from '../update/updates.ts';
import type { Publisher } from '../versions/publisher.ts';
import type { PathKeys } from '../versions/signing/path-keys.ts';
import type { VersionNetwork } from '../versions/version-network.ts';
import type { PrivateFiles } from './private-files.ts';

/** What all paths of a peer use. */
export interface PathParts {
  readonly scope: Scope;
  readonly discovery: Pick<Discovery, 'networks' | 'cluster'>;
  readonly manager: DownloadManager;
  readonly contents: ContentList;
  readonly updates: Updates;
  readonly versions: VersionNetwork;
  readonly keys: PathKeys | undefined;
  readonly publisher: Publisher | undefined;
  /** Saves hashing unchanged files when a path is shared again. */
  readonly hashes: HashMemory | undefined;
  /** Our own secrets, and where received files are recorded. */
  readonly own: OwnData | undefined;
  readonly privateFiles: PrivateFiles;
}
