import { PATH_KEY_BYTES, PUBLICATION_SIGNATURE, publicationTime, signedText } from '../../bittorrent/publication.ts';
import { isSignedBy } from '../../runtime/ed25519.ts';
import { CountingSketch } from '../swarms/counting-sketch.ts';
import type { Announce } from './announce.ts';

/**
 * Signatures to check per second. This takes at most a few hundredths of the thread's time. A content whose publication was not
 * checked is listed, but does not replace an older version.
 */
export const MAX_CHECKS_PER_SECOND = 250;

/**
 * Publications dated later than this from now on are ignored. Otherwise a peer whose clock was wrong once could not replace that
 * version until then.
 */
export const MAX_AHEAD_MS = 24 * 60 * 60 * 1_000;

/** Checks the publications in announces. A source may use no more checks than it leaves for others. */
export class Publications {
  readonly #clock: () => number;
  #second = 0;
  readonly #checks = new CountingSketch(SOURCE_BITS);

  /** @param clock milliseconds of a clock that never goes back */
  constructor(clock: () => number = () => performance.now()) {
    this.#clock = clock;
  }

  /** Returns the announce's publication if the holder of the place's key made it for this content. */
  genuine({ publication, infoHash }: Announce, source: number): Uint8Array | undefined {
    if (publication === undefined || !this.#mayCheck(source)) return undefined;
    const atMs = publicationTime(publication);
    // The tables store it as an integer.
    if (!Number.isSafeInteger(atMs) || atMs < 0 || atMs > Date.now() + MAX_AHEAD_MS) return undefined;
    const signature = publication.subarray(PUBLICATION_SIGNATURE);
    const isGenuine = isSignedBy(publication.subarray(0, PATH_KEY_BYTES), signedText(publication, infoHash), signature);
    return isGenuine ? publication : undefined;
  }

  #mayCheck(source: number): boolean {
    const second = Math.floor(this.#clock() / 1_000);
    if (second !== this.#second) this.#checks.clear();
    this.#second = second;
    const left = MAX_CHECKS_PER_SECOND - this.#checks.total;
    if (left <= 0 || this.#checks.countOf(source) >= left) return false;
    this.#checks.add(source, 1);
    return true;
  }
}

const SOURCE_BITS = 8;
