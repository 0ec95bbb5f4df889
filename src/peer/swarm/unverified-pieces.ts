import { pieceBytes } from '../../bittorrent/content-layout.ts';
import type { TorrentInfo } from '../../bittorrent/metainfo.ts';
import type { Bitfield } from '../base/bitfield.ts';
import type { Storage } from '../store/storage.ts';
import { SpeedMeter } from './exchange/speed-meter.ts';

/** Stored pieces that are hashed at the same time: two threads each work on a pair and have the next pair queued. */
export const CHECKS_UNDER_WAY = 8;

interface StoredContent {
  readonly info: TorrentInfo;
  readonly sha1: string;
  readonly storage: Pick<Storage, 'of'>;
  readonly now: () => number;
}

/** The pieces of a download that may be on the disk, but must be hashed before they count, and the progress of that. */
export class UnverifiedPieces {
  readonly pieces: Bitfield;
  /** Bytes hashed since the last `check` began, and the speed. */
  meter: SpeedMeter;
  /** Bytes that had to be hashed at that time. */
  bytesToCheck = 0;
  readonly #content: StoredContent;

  constructor(pieces: Bitfield, content: StoredContent) {
    this.#content = content;
    this.pieces = pieces;
    this.meter = new SpeedMeter(content.now());
  }

  /**
   * Hashes the pieces. Each piece leaves the set, whether it is right or wrong.
   * @param signal once it aborts, the remaining pieces wait for the next call
   * @param onRight is called for each piece that is right
   * @throws {StoreError} once no piece is being hashed any more
   */
  async check(signal: AbortSignal, onRight: (piece: number) => void): Promise<void> {
    const { info, sha1, storage, now } = this.#content;
    this.meter = new SpeedMeter(now());
    this.bytesToCheck = Math.min(info.size, this.pieces.count * info.pieceLength);
    const pieces = this.pieces[Symbol.iterator]();
    const errors: unknown[] = [];
    const checkNext = async () => {
      for (const piece of pieces) {
        if (signal.aborted || errors.length > 0) return;
        const isRight = await storage.of(sha1).check(piece);
        this.pieces.remove(piece);
        this.meter.add(now(), pieceBytes(info, piece));
        if (isRight) onRight(piece);
      }
    };
    // Check several pieces at a time, so that the hashing threads always have the next one.
    const checks = Array.from({ length: Math.min(CHECKS_UNDER_WAY, this.pieces.count) }, checkNext);
    await Promise.all(checks.map((check) => check.catch((error) => errors.push(error))));
    if (errors.length > 0) throw errors[0];
  }
}
