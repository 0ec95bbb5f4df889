import type { Scope } from '../../runtime/scope.ts';
import type { ContentList } from '../content/content-list.ts';
import type { DownloadManager } from '../content/download-manager.ts';
import type { PathKeys } from '../content/signing/path-keys.ts';
import type { Discovery } from '../discovery/discovery.ts';
import type { OwnData } from '../disk/tree/own-data.ts';
import type { HashMemory } from '../store/create-torrent/hash-memory.ts';
import type { PrivateFiles } from './private-files.ts';
import type { Publisher } from './versions/publisher.ts';
import type { VersionNetwork } from './versions/version-network.ts';

/** What all paths of a peer use. */
export interface PathParts {
  readonly scope: Scope;
  readonly discovery: Pick<Discovery, 'networks' | 'cluster'>;
  readonly manager: DownloadManager;
  readonly contents: ContentList;
  readonly versions: VersionNetwork;
  readonly keys: PathKeys | undefined;
  readonly publisher: Publisher | undefined;
  /** Saves hashing unchanged files when a path is shared again. */
  readonly hashes: HashMemory | undefined;
  /** Our own secrets, and where received files are recorded. */
  readonly own: OwnData | undefined;
  readonly privateFiles: PrivateFiles;
}
