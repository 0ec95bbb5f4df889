import type { ContentFile, FileTable } from '../../bittorrent/files/file-table.ts';
import type { TorrentInfo } from '../../bittorrent/metainfo.ts';
import type { OpenContent } from '../store/messages/storage-messages.ts';
import type { EarlierVersions } from '../store/reuse/earlier-versions.ts';
import type { Storage } from '../store/storage.ts';
import type { ManifestSetting } from './blobs/manifest-exchange.ts';
import type { ConnectionsOptions } from './connections.ts';
import type { DownloadOwner } from './download-status.ts';
import type { SessionVersion } from './versions/version-keeper.ts';

/** What happens to a downloaded file that the user has edited. */
export type OnEdit =
  /** The download pauses until the user decides. */
  | 'pause'
  /** The edited file gets another name, and the published one takes its place. */
  | 'rename'
  /** The edit stays where it is. It is renamed only if a new version changes that file too. */
  | 'keep';

/** What the user can choose for a download. `ContentList.download` passes this object on to the `Download` as it is. */
export interface DownloadChoices {
  /** Downloads in order, from beginning to end. */
  readonly sequential?: boolean | undefined;
  /**
   * Allows replacing the user's files that are in the way. Otherwise such a file pauses the content, with the reason.
   */
  readonly overwrite?: boolean | undefined;
  /**
   * Returns whether to download a file of the torrent, given its index and all files too. Default: as in an earlier
   * run, or all files.
   */
  readonly wants?: ((file: ContentFile, index: number, all: FileTable) => boolean) | undefined;
  /** With `keep`, a finished download does not ask for moved or deleted files either. Default: that of `get`. */
  readonly onEdit?: OnEdit | undefined;
}

export interface TransferOptions extends ConnectionsOptions {
  /** Versions on this disk that may have some of the missing bytes. */
  readonly earlier?: EarlierVersions | undefined;
}

/** What a `Download` starts with. The Download Manager gathers it, mostly from the storage. */
export interface DownloadOptions extends Omit<OpenContent, 'earlier'> {
  readonly content: DownloadOwner;
  readonly info: TorrentInfo;
  /** See `DownloadStatus`. */
  readonly isOrigin: boolean;
  readonly storage: Storage;
  readonly choices?: DownloadChoices | undefined;
  readonly onEdit: OnEdit;
  readonly transfer: TransferOptions;
  readonly manifestSetting: ManifestSetting;
  readonly sessionVersion: SessionVersion;
}
