import type { Timer } from '../../../runtime/clock.ts';
import type { DownloadOwner } from '../download-status.ts';

/** How long a download that could continue waits for a peer with a version of the named publisher. */
export const PUBLISHER_WAIT_MS = 10_000;
/** How long a caller waits for the metadata, and then again for the outcome. */
export const PUBLISHER_VERDICT_MS = 2 * PUBLISHER_WAIT_MS;

/**
 * Keeps a download from requesting pieces until it has a version with the key that the user has named. That version is
 * signed and contains the sha1, so from then on every verified piece is the publisher's, whoever sends it.
 */
export class PublisherCheck {
  readonly #content: DownloadOwner;
  readonly #savedAs: string;
  #timer: Timer | undefined;

  constructor(content: DownloadOwner, savedAs: string) {
    this.#content = content;
    this.#savedAs = savedAs;
  }

  /**
   * Call this when data could be requested, or all of it is there. If it returns true for too long, the content fails.
   */
  holds(): boolean {
    const key = this.#content.unprovenKey;
    if (key === undefined) return false;
    this.#timer ??= this.#content.scope.after(PUBLISHER_WAIT_MS, () => this.#giveUp(key));
    return true;
  }

  /** Cancels the timeout. The next call of `holds` starts a new one. */
  end(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #giveUp(key: string): void {
    const message = `no peer shows that ${this.#savedAs} is from the publisher ${key}, so it is not downloaded; check the key, and that the publisher is running`;
    this.#content.fail({ code: 'OTHER_PUBLISHER', message });
  }
}
