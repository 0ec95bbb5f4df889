import { UNKNOWN_LEFT } from '../../bittorrent/http-query.ts';
import type { RandomSource } from '../../runtime/random-source.ts';
import type { AnnouncedContent, AnnounceFields } from './announcement.ts';

/** What to announce about a content now, and whether its download was completed here. */
export interface AnnounceReport {
  readonly fields: AnnounceFields;
  /** True if the content was incomplete at the first announce and is complete now. */
  readonly isCompleted: boolean;
  /** False while `left` is only a placeholder. */
  readonly isSizeKnown: boolean;
}

export class ContentReport {
  readonly content: AnnouncedContent;
  /** Identifies this peer to the tracker if its address changes. */
  readonly #key: number;
  #wasIncomplete = false;

  constructor(content: AnnouncedContent, random: RandomSource) {
    this.#key = random.bytes(4).readUInt32BE();
    this.content = content;
    this.take();
  }

  /** Returns a snapshot of the fields, so that a repeated announce says the same as the first. */
  take(): AnnounceReport {
    const { infoHash, peerId, port, numWant } = this.content;
    const { uploaded, downloaded, left } = this.content.progress();
    if (left !== 0) this.#wasIncomplete = true;
    return {
      fields: {
        infoHash,
        peerId,
        port,
        key: this.#key,
        uploaded,
        downloaded,
        left: left ?? UNKNOWN_LEFT,
        ...(numWant === undefined ? {} : { numWant }),
      },
      isCompleted: this.#wasIncomplete && left === 0,
      isSizeKnown: left !== undefined,
    };
  }
}
