import type { AnnouncedContent, AnnounceEvents, Announcing, AnnouncingStatus } from '../announcement.ts';

/**
 * Announces a content that may turn out to be private when the metadata of its magnet link arrives. `changed` then leaves all its
 * trackers, and starts again with one at a time (BEP 27).
 */
export class UntilPrivate implements Announcing {
  readonly #content: AnnouncedContent;
  readonly #start: (isPrivate: boolean) => Announcing;
  readonly #events: AnnounceEvents;
  #announcing: Announcing;
  #isPrivate = false;
  #isStopped = false;

  constructor(content: AnnouncedContent, start: (isPrivate: boolean) => Announcing, events: AnnounceEvents) {
    this.#content = content;
    this.#start = start;
    this.#events = events;
    this.#announcing = start(false);
  }

  get status(): AnnouncingStatus {
    return this.#announcing.status;
  }

  changed(): void {
    if (this.#isPrivate || !this.#content.isPrivate) {
      this.#announcing.changed();
      return;
    }
    this.#isPrivate = true;
    // The new announce must not overtake `stopped`.
    void this.#announcing.stop().then(() => {
      if (!this.#isStopped) this.#announcing = this.#start(true);
    });
    this.#events.switched?.();
  }

  morePeers(): void {
    this.#announcing.morePeers();
  }

  meetLeechers(connected: number): boolean {
    return this.#announcing.meetLeechers(connected);
  }

  stop(withinMs?: number): Promise<boolean> {
    this.#isStopped = true;
    return this.#announcing.stop(withinMs);
  }
}
