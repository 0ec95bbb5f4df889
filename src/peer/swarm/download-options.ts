import type { ContentFile } from '../../bittorrent/content-layout.ts';
import type { TorrentInfo } from '../../bittorrent/metainfo.ts';
import type { Bitfield } from '../base/bitfield.ts';
import type { NotCopiedGroup } from '../disk/tree/not-copied.ts';
import type { EarlierVersions } from '../store/reuse/earlier-versions.ts';
import type { Storage } from '../store/storage.ts';
import type { ManifestSetting } from './blobs/manifest-exchange.ts';
import type { ConnectionsOptions } from './connections.ts';
import type { SessionVersion } from './versions/version-keeper.ts';

/** What the user can choose for a download. `ContentList.download` passes this object on to the `Download` as it is. */
export interface DownloadChoices {
  /** Downloads in order, from beginning to end. */
  readonly sequential?: boolean | undefined;
  /** Allows replacing the user's files that are in the way. Otherwise such a file pauses the content, with the reason. */
  readonly overwrite?: boolean | undefined;
  /** Returns whether to download a file of the torrent, given its index and all files too. Default: as in an earlier run, or all files. */
  readonly wants?: ((file: ContentFile, place: number, all: readonly ContentFile[]) => boolean) | undefined;
  /** See `DownloadManagerOptions`, which has the default. */
  readonly keepsEdits?: boolean | undefined;
  /** Does not ask for the files that the user has taken from a finished download. */
  readonly leavesTaken?: boolean | undefined;
}

/** What a `Download` starts with. The Download Manager gathers it, mostly from the storage. */
export interface DownloadOptions extends ConnectionsOptions {
  readonly info: TorrentInfo;
  readonly storage: Storage;
  /** Name of its file or folder. */
  readonly savedAs: string;
  readonly choices?: DownloadChoices | undefined;
  /** See `DownloadManagerOptions`. */
  readonly keepsEdits?: boolean | undefined;
  /** Pieces that were present and verified when the content was opened, and pieces to hash. */
  readonly have: Bitfield;
  readonly doubtful: Bitfield;
  /** Indexes of files that the user does not want. */
  readonly unwanted: Bitfield;
  /** When it was added, Unix time in milliseconds; undefined if an earlier release added it. */
  readonly added: number | undefined;
  /** Whether the user shares it from their own files. */
  readonly isShared?: boolean;
  /** Versions on this disk that may have some of the missing bytes. */
  readonly earlier?: EarlierVersions | undefined;
  /** Whether the storage has just found it complete, with nothing left to do. */
  readonly isSettled?: boolean;
  /** The hash of its stored manifest. */
  readonly manifestHash: string | undefined;
  readonly notCopied?: readonly NotCopiedGroup[] | undefined;
  readonly manifestSetting: ManifestSetting;
  readonly sessionVersion?: SessionVersion | undefined;
  readonly now: () => number;
}
