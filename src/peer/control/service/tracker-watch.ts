import { formatEndpoint } from '../../../bittorrent/magnet.ts';
import type { PeerInfoRequester } from '../../discovery/peer-info-requester.ts';

const LOOK_EVERY_MS = 5_000;

/** Looks for a tracker while none is known, so that a peer can show whether there is a cluster even before it shares anything. */
export class TrackerWatch {
  readonly #requester: PeerInfoRequester;
  readonly #timer: NodeJS.Timeout;
  #isLooking = false;

  constructor(requester: PeerInfoRequester) {
    this.#requester = requester;
    this.#timer = setInterval(() => void this.#look(), LOOK_EVERY_MS);
    void this.#look();
  }

  /** HOST:PORT of the tracker; null if none answers. */
  get tracker(): string | null {
    const { tracker } = this.#requester;
    return tracker ? formatEndpoint(tracker) : null;
  }

  close(): void {
    clearInterval(this.#timer);
  }

  async #look(): Promise<void> {
    if (this.#isLooking || this.#requester.tracker) return;
    this.#isLooking = true;
    // On failure `tracker` stays null, and the timer tries again.
    await this.#requester.locate().catch(() => {});
    this.#isLooking = false;
  }
}
