import type { PeerEndpoint } from '../../bittorrent/magnet.ts';
import type { Sent } from '../../bittorrent/metainfo.ts';
import type { DownloadChoices } from '../swarm/download.ts';
import type { VersionOptions } from '../swarm/versions/content-version.ts';
import type { PeerContentOptions, StartMode } from './peer-content.ts';
import type { SourceChanges } from './torrent-sources.ts';

/** The options of `ContentList.download`. */
export interface ContentGetOptions
  extends Pick<VersionOptions, 'version' | 'publisher'>,
    Pick<
      PeerContentOptions,
      'beforeOpening' | 'pendingUpdate' | 'place' | 'isUnsolicited' | 'mayJoin' | 'seedingLimits'
    > {
  /** The folder for its files. */
  readonly folder: string;
  /** Peers to connect to, in addition to those from trackers. */
  readonly peers?: readonly PeerEndpoint[];
  readonly choices?: DownloadChoices;
  /** By default the download starts immediately. */
  readonly start?: StartMode;
  /** See `DownloadManager.enter`. */
  readonly onFailure?: 'pause';
  /** For a content that another machine sends to this one. */
  readonly sent?: Sent | undefined;
  /** Is called if the content was known, and the request has changed its trackers or web seeds. */
  readonly onChanges?: ((changes: SourceChanges) => void) | undefined;
  /** See `AddOptions.replaces`. */
  readonly replaces?: string | undefined;
}
