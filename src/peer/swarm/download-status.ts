import type { TorrentInfo } from '../../bittorrent/metainfo.ts';
import type { Scope } from '../../runtime/scope.ts';
import type { Bitfield } from '../base/bitfield.ts';
import type { StoreError } from '../store/messages/storage-messages.ts';
import type { ManifestExchange } from './blobs/manifest-exchange.ts';
import type { SpeedMeter } from './exchange/speed-meter.ts';
import type { PiecePicker } from './picking/piece-picker.ts';
import type { SessionVersion } from './versions/version-keeper.ts';

/** `paused` by the user or, if there is a reason, because of a problem with the files. */
export type DownloadState = 'checking' | 'downloading' | 'seeding' | 'paused';

/** Why a content has stopped. */
export interface Problem {
  readonly message: string;
  /** For programs: a `FileErrorCode`, or another code of the peer. */
  readonly code?: string | undefined;
  /** With FILE_EXISTS, if they are known: all files in the way, relative to the download folder. */
  readonly paths?: readonly string[] | undefined;
}

/** The content, as its download sees it. It owns the state. */
export interface DownloadOwner {
  readonly scope: Scope;
  readonly state: DownloadState | 'metadata';
  readonly reason: string | undefined;
  readonly reasonCode: string | undefined;
  /** The key of the publisher that it waits for, if any. */
  readonly unprovenKey: string | undefined;
  /** All pieces may be there or written now, or the wait for the manifest may be over. */
  reconsider(): void;
  /** Resolves when the files are claimed again, or the content has stopped. */
  claimAgain(): Promise<void>;
  fail(problem: Problem): void;
  filesFailed(error: StoreError): void;
}

/** What all parts of a download can read. */
export interface DownloadStatus {
  /** That of its content. */
  readonly scope: Scope;
  readonly info: TorrentInfo;
  readonly state: DownloadState;
  /** Whether the user shares it from their own files. */
  readonly isShared: boolean;
  /** Whether a crowd gets its first copy here: the user shares it, or it has just come from a web server. */
  readonly isOrigin: boolean;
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
