import { UNKNOWN_LEFT } from '../../bittorrent/http-query.ts';
import type { RandomSource } from '../../runtime/random-source.ts';
import type { AnnouncedContent, AnnounceFields, Progress } from './announcement.ts';

/** What to announce about a content now, and whether its download was completed here. */
export interface AnnounceReport {
  readonly fields: AnnounceFields;
  /** True if the content was incomplete at the first announce and is complete now. */
  readonly isCompleted: boolean;
  /** False while `left` is only a placeholder. */
  readonly isSizeKnown: boolean;
}

type Counters = Pick<Progress, 'uploaded' | 'downloaded'>;

const ZERO: Counters = { uploaded: 0, downloaded: 0 };

export class ContentReport {
  readonly content: AnnouncedContent;
  /** Identifies this peer to the tracker if its address changes. */
  readonly #key: number;
  #wasIncomplete = false;
  /** The content's counters when the earlier report was last taken. Trackers count from `started` (BEP 3). */
  #base: Counters;
  #lastTaken = ZERO;

  /** @param earlier the report that has ended with `stopped`, at a pause or for a new passkey */
  constructor(content: AnnouncedContent, random: RandomSource, earlier?: ContentReport) {
    this.#key = random.bytes(4).readUInt32BE();
    this.content = content;
    this.#base = earlier ? earlier.#lastTaken : ZERO;
    this.take();
  }

  /** Returns a snapshot of the fields, so that a repeated announce says the same as the first. */
  take(): AnnounceReport {
    const { infoHash, peerId, port, numWant } = this.content;
    const { uploaded, downloaded, left } = this.content.progress();
    this.#lastTaken = { uploaded, downloaded };
    // A repair starts the content's counters anew.
    if (uploaded < this.#base.uploaded || downloaded < this.#base.downloaded) this.#base = ZERO;
    if (left !== 0) this.#wasIncomplete = true;
    return {
      fields: {
        infoHash,
        peerId,
        port,
        key: this.#key,
        uploaded: uploaded - this.#base.uploaded,
        downloaded: downloaded - this.#base.downloaded,
        left: left ?? UNKNOWN_LEFT,
        ...(numWant === undefined ? {} : { numWant }),
      },
      isCompleted: this.#wasIncomplete && left === 0,
      isSizeKnown: left !== undefined,
    };
  }
}
