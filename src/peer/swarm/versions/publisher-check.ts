/** How long a download that could continue waits for a peer with a version of the named publisher. */
export const PUBLISHER_WAIT_MS = 10_000;
/** How long a caller waits for the metadata, and then again for the outcome. */
export const PUBLISHER_VERDICT_MS = 2 * PUBLISHER_WAIT_MS;

/** The download, as the check sees it. */
export interface CheckedDownload {
  readonly savedAs: string;
  readonly version: { readonly awaitedKey: string | undefined } | undefined;
  pause(reason: string, code: string): void;
}

/**
 * Keeps a download away from its files until it has a version with the key that the user has named. That version is signed and contains
 * the sha1, so from then on every verified piece is the publisher's, whoever sends it.
 */
export class PublisherCheck {
  readonly #download: CheckedDownload;
  /** True if the last `begin` has held the download back. It has not claimed its files then. */
  #wasHeld = false;
  #timer: NodeJS.Timeout | undefined;

  constructor(download: CheckedDownload) {
    this.#download = download;
  }

  get isHeld(): boolean {
    return this.#wasHeld || this.#download.version?.awaitedKey !== undefined;
  }

  /** Call this before the files are claimed. @returns false if they must stay untouched until the next call */
  begin(): boolean {
    this.#wasHeld = this.#download.version?.awaitedKey !== undefined;
    return !this.#wasHeld;
  }

  /** Call this when data could be requested, or all of it is there. If it returns true for too long, the download is paused. */
  holds(): boolean {
    if (!this.isHeld) return false;
    this.#timer ??= setTimeout(() => this.#giveUp(), PUBLISHER_WAIT_MS);
    return true;
  }

  /** The next wait starts anew. */
  end(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  #giveUp(): void {
    const { savedAs, version } = this.#download;
    this.end();
    if (version?.awaitedKey === undefined) return;
    const reason = `no peer shows that ${savedAs} is from the publisher ${version.awaitedKey}, so it is not downloaded; check the key, and that the publisher is running`;
    this.#download.pause(reason, 'OTHER_PUBLISHER');
  }
}
