import type { Medium } from '../../net/card-medium.ts';
import type { PieceSet } from '../base/bitfield.ts';
import type { SpeedMeter } from './exchange/speed-meter.ts';
import type { PeerNumber } from './picking/active-piece.ts';
import type { PieceRun } from './picking/piece-run.ts';
import type { RemotePieces } from './picking/remote-pieces.ts';
import type { JudgedPeer } from './picking/trust.ts';
import type { BlockRequests } from './session/block-requests.ts';

/**
 * Something that sends us blocks: a peer or a web seed. `RequestPlanner` and `Judge` know no more of it than this.
 *
 * A source takes requests from the channel of its `requests`, and passes what arrives through a `BlockArrival`. It must answer each
 * request or release it, and release all of them when it closes.
 */
export interface BlockSource {
  /** Unique within the download. */
  readonly number: PeerNumber;
  readonly requests: BlockRequests;
  readonly pieces: RemotePieces;
  /** Set while it may be asked for only these of its pieces. */
  readonly askable?: PieceSet | undefined;
  readonly downMeter: SpeedMeter;
  /** The part of `downMeter.total` that the download needed, without `unfinishedBytes`. It never falls. */
  readonly usefulBytes: number;
  /** The bytes so far of a needed block. They are lost if the block breaks off. */
  readonly unfinishedBytes?: number;
  /** How far we trust it; undefined until it has introduced itself. */
  readonly judged: JudgedPeer | undefined;
  readonly isClosed: boolean;
  /** The longest request that it accepts, in bytes. */
  readonly requestBytes: number;
  /** True if it accepts requests that begin and end inside blocks. */
  readonly isExact: boolean;
  /** True if it sends any piece on request, although `pieces` may lack some (see `FirstCopy`). */
  readonly hidesPieces: boolean;
  /** See `PeerLink.isNearby`. */
  readonly isNearby: boolean;
  /** How it is connected to our network; undefined if it does not tell, or is not nearby. */
  readonly medium?: Medium | undefined;
  /** True if the arriving block takes too long. */
  readonly isDripping: boolean;
  /** True if its last block was compressed. */
  readonly isCompressing?: boolean;
  /** Set while it may owe us only this many bytes, because little is known about its link. */
  readonly firstWindow?: number | undefined;
  /** Set if consecutive pieces cost it much less than scattered ones. */
  readonly run: PieceRun | undefined;
  /**
   * Returns how many more bytes to request now; 0 if enough requests are in flight.
   * @param fairBytes its share of what all sources may owe us. It takes more only if short requests are too costly for it
   * @param requestBytes the length of the requests
   */
  room(nowMs: number, fairBytes: number, requestBytes: number): number;
  /** Returns how much of the budget for all sources its requests take. */
  counted(nowMs: number): number;
}
