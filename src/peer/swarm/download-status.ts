import type { TorrentInfo } from '../../bittorrent/metainfo.ts';
import type { Scope } from '../../runtime/scope.ts';
import type { Bitfield } from '../base/bitfield.ts';
import type { ManifestExchange } from './blobs/manifest-exchange.ts';
import type { SpeedMeter } from './exchange/speed-meter.ts';
import type { PiecePicker } from './picking/piece-picker.ts';
import type { SessionVersion } from './versions/version-keeper.ts';

/** `paused` by the user or, if there is a reason, because of a problem with the files. */
export type DownloadState = 'checking' | 'downloading' | 'seeding' | 'paused';

/** What all parts of a download can read. Only `Download` changes it. */
export interface DownloadStatus {
  /** That of its content. */
  readonly scope: Scope;
  readonly info: TorrentInfo;
  readonly state: DownloadState;
  /** Whether the user shares it from their own files. */
  readonly isShared: boolean;
  /** Pieces that are present and verified. */
  readonly have: Bitfield;
  /** Bytes that are present and verified. */
  readonly bytesDone: number;
  /** The exception: each part records in it what it requests and releases. */
  readonly picker: PiecePicker;
  /** Undefined in simulations, which exchange only pieces. */
  readonly manifest?: ManifestExchange;
  readonly version?: SessionVersion | undefined;
  /** Undefined in simulations. */
  readonly publisher?: { holds(): boolean };
  /** Undefined in simulations. */
  readonly filler?: { readonly meter: SpeedMeter; mayRequest(): boolean };
  /** Milliseconds on a clock that never goes back. */
  now(): number;
}
