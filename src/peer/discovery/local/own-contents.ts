import { MAX_CONTENT_NAME_BYTES } from '../../../bittorrent/content-query.ts';
import type { AnnouncedContent, AnnounceEvents } from '../announcement.ts';
import { type NamedContent, shortened } from './neighbour-messages.ts';

/** A content that this peer shares or wants, and may tell its network of. */
export interface OwnContent {
  readonly sha1: string;
  readonly content: AnnouncedContent;
  readonly events: AnnounceEvents;
  /**
   * As others learn it. Undefined until the torrent is known: the name in a link may be wrong, and the torrent may be
   * private.
   */
  name: string | undefined;
}

/** Who would learn of a content. */
export interface Listener {
  readonly host: string;
  /** The interface of a multicast, which everybody on that link receives. */
  readonly card?: string;
}

/** The contents that a peer answers for. Private ones never enter. */
export class OwnContents {
  readonly #bySha1 = new Map<string, OwnContent>();
  /** Undefined after a change. */
  #sorted: readonly OwnContent[] | undefined;

  get all(): Iterable<OwnContent> {
    return this.#bySha1.values();
  }

  get(sha1: string): OwnContent | undefined {
    const own = this.#bySha1.get(sha1);
    return own?.content.isPrivate ? undefined : own;
  }

  add(sha1: string, content: AnnouncedContent, events: AnnounceEvents): OwnContent {
    const own = { sha1, content, events, name: undefined };
    this.#bySha1.set(sha1, own);
    this.#sorted = undefined;
    learnName(own);
    return own;
  }

  /** @returns false if it was deleted already, or another with its sha1 has replaced it */
  delete(own: OwnContent): boolean {
    this.#sorted = undefined;
    return this.#bySha1.get(own.sha1) === own && this.#bySha1.delete(own.sha1);
  }

  /** Returns the contents of this name, with their versions. @param listener undefined for this peer itself */
  named(typed: string, listener?: Listener): Iterable<NamedContent> {
    const wanted = comparable(typed);
    const found = this.#bySha1.values().filter((own) => own.name === wanted && isListedTo(own, listener));
    return found.map((own) => {
      const version = own.content.encodedVersion;
      return { ...described(own), ...(version && { version }) };
    });
  }

  /** Yields the contents whose sha1 comes after this one, in that order. @param listener as for `named` */
  *after(sha1: string, listener?: Listener): Generator<NamedContent> {
    this.#sorted ??= [...this.#bySha1.values()].sort((a, b) => (a.sha1 < b.sha1 ? -1 : 1));
    const sorted = this.#sorted;
    let low = 0;
    let high = sorted.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (sorted[middle].sha1 <= sha1) low = middle + 1;
      else high = middle;
    }
    for (; low < sorted.length; low++) if (isListedTo(sorted[low], listener)) yield described(sorted[low]);
  }
}

/** Returns whether a neighbour may learn that this peer has or wants the content. */
export function mayTell({ content: { audience } }: Pick<OwnContent, 'content'>, { host, card }: Listener): boolean {
  return !audience || ((card === undefined || audience.includesCard(card)) && audience.includes(host));
}

function isListedTo(own: OwnContent, listener: Listener | undefined): boolean {
  return Boolean(own.name) && (!listener || (!own.content.isUnlisted && mayTell(own, listener)));
}

export function isComplete({ content }: Pick<OwnContent, 'content'>): boolean {
  return content.progress().left === 0;
}

/** Returns whether this peer's user shares it. */
export function isPublished({ content }: Pick<OwnContent, 'content'>): boolean {
  return content.sharedAt !== undefined;
}

export function learnName(own: OwnContent): void {
  const { content } = own;
  if (content.isPrivate || content.progress().left === undefined) return;
  own.name ??= content.name && comparable(content.name);
}

/** Unicode has several forms of the same name. */
export function comparable(name: string): string {
  return shortened(name.normalize(), MAX_CONTENT_NAME_BYTES);
}

function described({ sha1, content }: OwnContent): NamedContent {
  const { name = '', size = 0, sharedAt = null } = content;
  return {
    sha1,
    name: shortened(name, MAX_CONTENT_NAME_BYTES),
    size,
    isComplete: content.progress().left === 0,
    sharedAt,
  };
}
