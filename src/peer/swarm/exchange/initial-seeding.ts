import { type ContentLayout, pieceBytes } from '../../../bittorrent/content-layout.ts';

/** An offered piece should arrive within this time. If pieces take longer, fewer are offered at a time. */
export const WANTED_MS = 1_500;
/** Always offer at least this much, so that the link is busy. */
export const LEAST_OFFERED_BYTES = 1536 * 1024;
export const LEAST_OFFERED_PIECES = 4;
/** If so much arrives within WANTED_MS, the link is not what limits the peers. */
export const FAST_WINDOW_BYTES = 4 * 1024 * 1024;
/** Pieces to offer to one peer at a time, until it proves to be fast. */
export const FIRST_OFFERS = 4;
/** A peer that requests nothing of its offered pieces for this long wants others, unless our link is busy. */
export const IGNORED_MS = 2_000;
/** A peer that was sent a whole piece this long ago, and has not confirmed it, never does. */
export const UNCONFIRMED_MS = 3_000;
/** After this long, an unfinished piece no longer keeps us from offering others. */
export const LATE_MS = 10_000;

/** `repeatRare` stops when all offers together amount to this many copies. */
export const MOST_OFFERED_COPIES = 1.25;

/** At the end, wait for a piece on offer for this many times as long as pieces usually take. */
const PATIENCE = 2;
/** The weight of the latest piece in what is usual. */
const LATEST_WEIGHT = 1 / 8;

export interface InitialSeedingOptions<Peer> {
  readonly layout: ContentLayout;
  /** Returns how many connected peers have the piece. */
  readonly holders: (piece: number) => number;
  readonly has: (peer: Peer, piece: number) => boolean;
}

/** A piece that was announced to one peer, which has not received it yet. */
interface Offer {
  readonly piece: number;
  readonly bytes: number;
  readonly sinceMs: number;
  sentBytes: number;
  /** When the last bytes were handed to the system. */
  sentMs: number | undefined;
  /** True if it no longer counts as on offer, see `LATE_MS`. */
  isLate: boolean;
}

interface Receiver {
  readonly enteredMs: number;
  readonly offers: Map<number, Offer>;
  /** Maximum number of offers at a time. */
  maxOffers: number;
  /** Pieces offered so far. */
  offered: number;
  /** True if it tells us when a piece has arrived. For other peers, a piece counts as received once it is sent. */
  confirms: boolean;
}

/**
 * Decides which pieces a seeder announces to which peer while nobody else has the content (after BEP 16).
 *
 * Many peers that start together are only as fast as new pieces reach them. Each piece that the seeder sends twice delays a piece
 * that nobody has yet, and with it the last peer. So every piece is offered to a single peer, which passes it on. Few pieces are
 * on offer at a time, because a piece that arrives sooner is passed on sooner.
 *
 * Like a TCP window, the offers grow while pieces arrive quickly, so a fast link is used fully. A peer that is slow or hostile keeps
 * the pieces that it was offered, but delays the others only briefly. The caller passes the time.
 */
export class InitialSeeding<Peer> {
  readonly #options: InitialSeedingOptions<Peer>;
  readonly #leastWindow: number;
  readonly #receivers = new Map<Peer, Receiver>();
  /**
   * Pieces that were not offered yet, the next one last. They are offered in order, so that a peer can play a file while it
   * downloads. Peers get different pieces anyway.
   */
  #left: number[];
  #isRepeating = false;
  /** Bytes of all offers so far. */
  #totalBytes = 0;
  /** Bytes that may be on offer. */
  #window: number;
  /** Bytes of all offers that are not late. */
  #offeredBytes = 0;
  /** How long pieces take from the offer until they arrive, as a moving average. 0 before the first one. */
  #usualMs = 0;
  /** When a part of an offered piece was last sent, or a piece last arrived. */
  #busyMs = Number.NEGATIVE_INFINITY;

  constructor(options: InitialSeedingOptions<Peer>) {
    this.#options = options;
    const { layout } = options;
    this.#left = lastToFirst(layout);
    this.#leastWindow = Math.max(LEAST_OFFERED_BYTES, LEAST_OFFERED_PIECES * layout.pieceLength);
    this.#window = this.#leastWindow;
  }

  /** True if the link is not what limits the peers. Choosing pieces for them then saves no time, only copies. */
  get isFast(): boolean {
    return this.#window >= FAST_WINDOW_BYTES;
  }

  /**
   * True once each piece was offered or seen at a peer, and the offered ones have arrived. From then on, every peer may know that we
   * have all pieces. Any earlier, all peers would request the last ones from us at the same time, and each would get them late. A peer
   * that takes much longer than the others does not hold this up.
   */
  isOver(nowMs: number): boolean {
    return this.#left.length === 0 && !this.#expectsMore(nowMs);
  }

  /**
   * Offers each piece that has not spread to a second peer, the oldest first. Its first holder may be slow, hostile or out of the
   * others' reach. Call this once, after `isOver`.
   */
  repeatRare(): void {
    this.#isRepeating = true;
    this.#left = lastToFirst(this.#options.layout);
  }

  /** @param confirms see `Receiver` */
  enter(nowMs: number, peer: Peer, confirms: boolean): void {
    this.#receivers.set(peer, { enteredMs: nowMs, offers: new Map(), maxOffers: FIRST_OFFERS, offered: 0, confirms });
  }

  /** Forgets the peer. The pieces that it has not received are offered to others. */
  leave(peer: Peer): void {
    const offers = this.#receivers.get(peer)?.offers.values() ?? [];
    for (const offer of offers) {
      this.#stopCounting(offer);
      this.#left.push(offer.piece);
    }
    this.#receivers.delete(peer);
  }

  /** Returns the next piece to announce, and to whom; undefined if enough is on offer. */
  next(nowMs: number): { readonly peer: Peer; readonly piece: number } | undefined {
    if (this.#offeredBytes >= this.#window) return undefined;
    const { layout, holders } = this.#options;
    if (this.#isRepeating && this.#totalBytes >= MOST_OFFERED_COPIES * layout.size) return undefined;
    const enough = this.#isRepeating ? 2 : 1;
    while (this.#left.length > 0 && holders(this.#left.at(-1)!) >= enough) this.#left.pop();
    const piece = this.#left.at(-1);
    const found = piece !== undefined && this.#neediest(piece);
    if (!found) return undefined;
    const [peer, receiver] = found;
    const bytes = pieceBytes(layout, piece);
    this.#left.pop();
    receiver.offers.set(piece, { piece, bytes, sinceMs: nowMs, sentBytes: 0, sentMs: undefined, isLate: false });
    receiver.offered++;
    this.#offeredBytes += bytes;
    this.#totalBytes += bytes;
    return { peer, piece };
  }

  /** Records that a part of a piece was sent. */
  sent(nowMs: number, peer: Peer, piece: number, bytes: number): void {
    const receiver = this.#receivers.get(peer);
    const offer = receiver?.offers.get(piece);
    if (!receiver || !offer) return;
    this.#busyMs = nowMs;
    offer.sentBytes += bytes;
    if (offer.sentBytes < offer.bytes) return;
    offer.sentMs = nowMs;
    // The system accepts the first bytes long before they arrive, so they prove nothing about the speed of the link.
    if (!receiver.confirms) this.#received(nowMs, receiver, offer, nowMs - receiver.enteredMs >= UNCONFIRMED_MS);
  }

  /** Records that the peer says that it has the piece. */
  confirmed(nowMs: number, peer: Peer, piece: number): void {
    const receiver = this.#receivers.get(peer);
    const offer = receiver?.offers.get(piece);
    if (!receiver || !offer) return;
    this.#busyMs = nowMs;
    receiver.confirms = true;
    this.#received(nowMs, receiver, offer, true);
  }

  /**
   * Call this regularly.
   * @param isInterested whether the peer wants any of the pieces that it was offered
   * @returns peers that want other pieces than those offered, such as a single file. Let them `leave`, and announce all to them.
   */
  tick(nowMs: number, isInterested: (peer: Peer) => boolean): Peer[] {
    const choosy: Peer[] = [];
    // Peers request little at a time on a slow link, so they come to the pieces on offer only after several seconds.
    const isBusy = nowMs - this.#busyMs < IGNORED_MS;
    for (const [peer, receiver] of this.#receivers) {
      for (const offer of [...receiver.offers.values()]) {
        if (offer.sentMs !== undefined && nowMs - offer.sentMs >= UNCONFIRMED_MS) {
          receiver.confirms = false;
          this.#received(nowMs, receiver, offer, false);
        } else if (nowMs - offer.sinceMs >= LATE_MS) {
          this.#stopCounting(offer);
        }
      }
      const isIgnored = ({ sentBytes, sinceMs }: Offer) => sentBytes === 0 && nowMs - sinceMs >= IGNORED_MS;
      if (receiver.offers.size === 0 || (isBusy && isInterested(peer))) continue;
      if (receiver.offers.values().every(isIgnored)) choosy.push(peer);
    }
    return choosy;
  }

  /** True if pieces are on offer that should arrive soon. */
  #expectsMore(nowMs: number): boolean {
    const isSoon = ({ isLate, sinceMs }: Offer) => !isLate && nowMs - sinceMs < PATIENCE * this.#usualMs;
    return this.#receivers.values().some(({ offers }) => offers.values().some(isSoon));
  }

  /**
   * Of the peers that lack the piece, returns the one with the fewest offers, and among those the one that was offered the fewest
   * pieces so far. A repeat goes to the one that was offered the most, because it must not end up at another slow peer.
   */
  #neediest(piece: number): [Peer, Receiver] | undefined {
    let best: [Peer, Receiver] | undefined;
    for (const each of this.#receivers) {
      const { offers, maxOffers, offered } = each[1];
      if (offers.size >= maxOffers || offers.has(piece) || this.#options.has(each[0], piece)) continue;
      const than = best?.[1];
      const order = than && (offers.size - than.offers.size || (offered - than.offered) * (this.#isRepeating ? -1 : 1));
      if (order === undefined || order < 0) best = each;
    }
    return best;
  }

  /** @param isMeasured true if the time that it took says how fast the peer is */
  #received(nowMs: number, receiver: Receiver, offer: Offer, isMeasured: boolean): void {
    const { piece, bytes, sinceMs } = offer;
    receiver.offers.delete(piece);
    this.#stopCounting(offer);
    if (!isMeasured) return;
    const tookMs = nowMs - sinceMs;
    this.#usualMs += (tookMs - this.#usualMs) * (this.#usualMs === 0 ? 1 : LATEST_WEIGHT);
    // Otherwise a few peers that are slow to confirm short pieces would get next to nothing.
    const mayOfferMore = tookMs < WANTED_MS / 2 || this.#offeredBytes < this.#window / 2;
    receiver.maxOffers = mayOfferMore ? receiver.maxOffers + 1 : Math.max(FIRST_OFFERS, receiver.maxOffers - 1);
    this.#window = tookMs < WANTED_MS ? this.#window + bytes : Math.max(this.#leastWindow, this.#window - bytes);
  }

  #stopCounting(offer: Offer): void {
    if (!offer.isLate) this.#offeredBytes -= offer.bytes;
    offer.isLate = true;
  }
}

function lastToFirst({ pieceCount }: ContentLayout): number[] {
  return Array.from({ length: pieceCount }, (_, i) => pieceCount - 1 - i);
}
