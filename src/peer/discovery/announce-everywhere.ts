import type { AnnouncedContent, AnnounceEvents, Announcing, AnnouncingStatus } from './announcement.ts';
import { CompositeAnnouncer } from './composite-announcer.ts';
import type { AnnounceOptions, TrackerClient } from './trackers/tracker-client.ts';

interface Announces {
  announce(content: AnnouncedContent, events: AnnounceEvents): Announcing;
}

/** Where to ask for peers of a content. Any may be missing. */
export interface Askable extends AnnounceOptions {
  /** The Peer Info Requester. */
  readonly cluster?: (Announces & { readonly aloneMs?: number }) | undefined;
  /** Local discovery. */
  readonly neighbours?: Announces | undefined;
  readonly trackers?: TrackerClient | undefined;
  /** Tracker URLs that came with the content, in tiers (BEP 12). */
  readonly tiers?: readonly (readonly string[])[];
}

/**
 * Announces a content to the cluster, to the trackers that came with it, and in the local network; a private one only to its
 * trackers (BEP 27). A magnet link's content may turn out to be private when its metadata arrives. `changed` then stops announcing
 * it elsewhere.
 */
export function announceEverywhere(content: AnnouncedContent, askable: Askable, events: AnnounceEvents): Announcing {
  const { cluster, neighbours, trackers, tiers = [], everyTier, areTyped } = askable;
  const parts: Announcing[] = [];
  if (trackers && tiers.length > 0) {
    const options = { ...(everyTier !== undefined && { everyTier }), ...(areTyped !== undefined && { areTyped }) };
    parts.push(trackers.announce(content, tiers, events, options));
  }
  for (const each of [cluster, neighbours]) {
    if (each && !content.isPrivate) parts.push(new UnlessPrivate(content, each.announce(content, events)));
  }
  return new CompositeAnnouncer(parts);
}

class UnlessPrivate implements Announcing {
  readonly #content: AnnouncedContent;
  readonly #announcing: Announcing;

  constructor(content: AnnouncedContent, announcing: Announcing) {
    this.#content = content;
    this.#announcing = announcing;
  }

  get status(): AnnouncingStatus {
    return this.#announcing.status;
  }

  changed(): void {
    if (this.#content.isPrivate) void this.#announcing.stop();
    else this.#announcing.changed();
  }

  morePeers(): void {
    if (!this.#content.isPrivate) this.#announcing.morePeers();
  }

  meetLeechers(connected: number): boolean {
    return !this.#content.isPrivate && this.#announcing.meetLeechers(connected);
  }

  stop(withinMs?: number): Promise<boolean> {
    return this.#announcing.stop(withinMs);
  }
}
