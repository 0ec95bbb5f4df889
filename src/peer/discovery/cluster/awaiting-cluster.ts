import type { AnnouncedContent, AnnounceEvents, Announcing, AnnouncingStatus } from '../announcement.ts';

const ASKING: AnnouncingStatus = {
  state: 'asking',
  nextInMs: 0,
  seeders: undefined,
  leechers: undefined,
  warning: undefined,
  failure: undefined,
  trackers: [],
};

/** What all contents that wait for one cluster share. */
export interface WaitingRoom {
  readonly waiting: Set<AwaitingCluster>;
  announce(content: AnnouncedContent, events: AnnounceEvents): Announcing;
}

/**
 * A complete content of a peer that has not found a cluster yet. Many peers never find one, and an announce that waits
 * for it takes more memory than the rest of an idle content.
 */
export class AwaitingCluster implements Announcing {
  readonly #content: AnnouncedContent;
  readonly #events: AnnounceEvents;
  readonly #room: WaitingRoom;
  #begun: Announcing | undefined;

  constructor(content: AnnouncedContent, events: AnnounceEvents, room: WaitingRoom) {
    this.#content = content;
    this.#events = events;
    this.#room = room;
    room.waiting.add(this);
  }

  get status(): AnnouncingStatus {
    return this.#begun?.status ?? (this.#room.waiting.has(this) ? ASKING : { ...ASKING, state: 'stopped' });
  }

  /** Does nothing if it has begun or stopped. */
  begin(): void {
    if (this.#room.waiting.delete(this)) this.#begun = this.#room.announce(this.#content, this.#events);
  }

  changed(): void {
    if (this.#begun) this.#begun.changed();
    // The cluster counts a download only if it has heard that something was missing.
    else if (this.#content.progress().left !== 0) this.begin();
  }

  morePeers(): void {
    this.#begun?.morePeers();
  }

  meetLeechers(connected: number): boolean {
    return this.#begun?.meetLeechers?.(connected) ?? false;
  }

  async stop(withinMs?: number): Promise<boolean> {
    this.#room.waiting.delete(this);
    return (await this.#begun?.stop(withinMs)) ?? true;
  }
}
