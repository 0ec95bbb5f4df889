// No listening time suits every network. A cable answers in a millisecond, but an access point holds multicast for up
// to 300 ms each way and loses some (RFC 9119), and a quick answer says nothing about slower peers. So peers tell each
// other who is there. A search then waits for exactly these peers, and asks them again until they have answered.

import type { MdnsMessage, MdnsSocket } from '../../../net/discovery/mdns-socket.ts';
import type { Timer } from '../../../runtime/clock.ts';
import { RecentMap } from '../../../runtime/recent-map.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { pause } from '../trackers/with-timeout.ts';
import { encodeNeighbourMessage, MAX_KNOWN, parseNeighbourMessage } from './neighbour-messages.ts';
import { repeatAt } from './repeat-at.ts';

const TOPIC = 'roll';
/** When a search sends its question, in milliseconds from its start. Peers that have answered ignore the repeats. */
export const ASK_AT_MS = [0, 100, 300, 500, 700, 900, 1_100, 1_300, 1_500];
/**
 * A peer that has not answered by then is gone. The last question has had time for its way through an access point and
 * back.
 */
export const GONE_MS = 2_200;
/** When a new peer asks for the roster. If nobody has answered by ALONE_MS, it is the first. */
const CALL_AT_MS = ASK_AT_MS.slice(0, 6);
export const ALONE_MS = 1_500;
/**
 * Members answer one after the other at this interval, so that one answer can stand for all (RFC 6762, section 7.4).
 * Few others are sent while an access point holds the first. With random waits, all of them could be late.
 */
const SPREAD_MS = 20;
/** Every peer receives every answer, so one is enough for all that ask within this time. */
export const ANSWER_GAP_MS = 100;
/** Nobody confirms that a peer is gone, so that is said this many times. */
const GONE_COPIES = 3;
/** As many as fit into a message. Searches accept answers from further peers, but do not wait for them. */
export const MAX_ROSTER = 110;
/** With fewer other peers, duplicates cost little, and make up for losses. */
export const CROWD = 5;
const PEAK_MS = 60_000;
/** How often a peer in a crowd says that it has nothing. Every asker receives that (RFC 6762, section 6). */
export const EMPTY_ANSWERS = { burst: 3, perSecond: 1 };
const MAX_GONE = 1_000;
const POLL_MS = 50;

/** A question that is under way. */
export interface Search {
  /** The senders that have answered it. */
  readonly answered: Pick<ReadonlySet<string>, 'has'>;
  /** How long it has been asked so far. */
  readonly ageMs: number;
  /** Returns true once only the known members matter, and not those that are still unknown. */
  readonly needsOnlyMembers: () => boolean;
  /** Returns true once nobody matters. */
  readonly isDecided?: () => boolean;
}

/** Who is in this network. Anybody can add to it and take from it, which delays a search by GONE_MS at most. */
export class Roster {
  readonly #mdns: MdnsSocket;
  readonly #isMember: boolean;
  /**
   * The card on which each other peer was last seen, by sender. It is named only there, because the peers of another
   * network would wait for it until they time out.
   */
  readonly #peers = new Map<string, string>();
  /** Only its own word brings such a peer back, because others may not know yet that it has left. */
  readonly #gone = new RecentMap<string, true>(MAX_GONE);
  readonly #stops: (() => void)[];
  readonly #scope: Scope;
  /** Owns the timers of the latest call. */
  #calling: Scope | undefined;
  /** The cards on which an answer is due. */
  readonly #owed = new Set<string>();
  #peak = { size: 0, untilMs: 0 };
  #answering: Timer | undefined;
  #answeredAtMs = Number.NEGATIVE_INFINITY;
  /**
   * True once the roster is whole. Only then does this peer answer, so that two newcomers do not take each other for
   * everybody.
   */
  #isWhole = false;
  /** The cards on which another peer has named this one since the latest call began. */
  readonly #namedOn = new Set<string>();

  /** @param isMember false for a program that only asks, and answers no search */
  constructor(mdns: MdnsSocket, isMember = true) {
    this.#mdns = mdns;
    this.#scope = mdns.scope.child();
    this.#isMember = isMember;
    this.#stops = [
      mdns.on(TOPIC, (received) => this.#receive(received)),
      ...['sha1', 'name', 'list'].map((topic) => mdns.on(topic, (received) => this.#observe(received))),
    ];
    this.begin();
  }

  /** The number of other peers. */
  get size(): number {
    return this.#peers.size;
  }

  /** True in a crowd, where peers leave out what another one has just said (RFC 6762, section 7). */
  get isCrowd(): boolean {
    return this.recentSize >= CROWD;
  }

  /** Like `size`, but it falls only after a while. Peers that are too busy to answer are taken for gone. */
  get recentSize(): number {
    return Math.max(this.size, this.#scope.clock.now() < this.#peak.untilMs ? this.#peak.size : 0);
  }

  /** The `MdnsMessage.sender` of every other peer. Undefined while some may be missing: at the start, or if it is full. */
  get present(): string[] | undefined {
    return this.#isWhole && this.#peers.size < MAX_ROSTER ? [...this.#peers.keys()] : undefined;
  }

  /** Starts again. Call this when the machine may be in another network. */
  begin(): void {
    this.#peers.clear();
    this.#isWhole = false;
    this.#cancelAnswer();
    void this.#mdns.ready.then(() => this.#call());
  }

  /** Returns the members that a question must call, so that they answer even if they have nothing. */
  toCall(answered: Search['answered']): string[] {
    return this.#missing(answered).slice(0, MAX_KNOWN);
  }

  /** Waits until everybody has answered, or is gone. @throws {TrackerError} STOPPED */
  async waitFor({ answered, ageMs, needsOnlyMembers, isDecided }: Search, signal: AbortSignal) {
    const knowsEnough = () => needsOnlyMembers() || this.#isWhole;
    // Counted, because the answers of a time in which this process stood still are not read yet.
    for (let waitedMs = ageMs; waitedMs < GONE_MS; waitedMs += POLL_MS) {
      if (isDecided?.() || (this.#missing(answered).length === 0 && knowsEnough())) return;
      await pause(this.#scope.clock, POLL_MS, signal);
    }
    const silent = this.#missing(answered);
    if (silent.length > 0) this.#scope.logger.debug(`${silent.length} neighbours did not answer, and count as gone`);
    this.#tellGone(silent);
  }

  /** Tells the others that this peer is leaving, so that no search waits for it. Can be called twice. */
  close(): void {
    if (this.#scope.isClosed) return;
    void this.#scope.close();
    for (const stop of this.#stops) stop();
    if (this.#isMember) this.#tellGone([this.#mdns.sender]);
  }

  #call(): void {
    if (this.#scope.isClosed) return;
    void this.#calling?.close();
    const calling = this.#scope.child();
    this.#calling = calling;
    this.#namedOn.clear();
    const call = () => {
      const cards = this.isCrowd ? this.#mdns.cards.difference(this.#namedOn) : this.#mdns.cards;
      if (this.#isWhole) {
        if (this.#isMember) for (const card of cards) this.#tell(card);
        return;
      }
      // The question of another newcomer stands for only one of ours, because its answer may get lost.
      this.#namedOn.clear();
      for (const card of cards) this.#mdns.ask(TOPIC, this.#message(card), card);
    };
    const end = () => {
      const isFirst = !this.#isWhole && this.#isMember;
      this.#isWhole = true;
      if (isFirst) this.#answer(this.#mdns.cards);
    };
    repeatAt(calling, CALL_AT_MS.slice(1), call);
    calling.after(ALONE_MS, end).unref();
    call();
  }

  #receive({ kind, data, sender, card }: MdnsMessage): void {
    const { known, gone = [] } = parseNeighbourMessage(data) ?? {};
    for (const each of gone) this.#remove(each);
    if (this.#isMember && this.#isWhole && gone.includes(this.#mdns.sender)) this.#answerSoon(card, sender);
    if (!known) return;
    if (known.includes(sender)) this.#gone.delete(sender);
    if (known.includes(this.#mdns.sender) || known.length > MAX_ROSTER) this.#namedOn.add(card);
    for (const each of known) this.#add(each, card);
    if (kind === 'question') {
      if (this.#isWhole && this.#isMember) this.#answerSoon(card, sender);
      return;
    }
    this.#isWhole = true;
    if (this.isCrowd) this.#answeredAtMs = this.#scope.clock.now();
    if (!this.#owed.has(card)) return;
    const named = new Set(known);
    const here = [this.#mdns.sender, ...this.#membersOn(card)];
    if (here.every((each) => named.has(each)) || named.size > MAX_ROSTER) this.#owed.delete(card);
    if (this.#owed.size === 0) this.#cancelAnswer();
  }

  /** A peer that has a content is there, even if its own messages about the roster were lost. */
  #observe({ data, sender, card }: MdnsMessage): void {
    if (this.#peers.has(sender)) return;
    const { has, contents } = parseNeighbourMessage(data) ?? {};
    if (!has?.length && !contents?.length) return;
    this.#gone.delete(sender);
    this.#add(sender, card);
  }

  #add(sender: string, card: string): void {
    if (sender === this.#mdns.sender || this.#gone.has(sender)) return;
    if (this.#peers.has(sender) || this.#peers.size < MAX_ROSTER) this.#peers.set(sender, card);
  }

  #remove(sender: string): void {
    if (this.size === this.recentSize) this.#peak = { size: this.size, untilMs: this.#scope.clock.now() + PEAK_MS };
    this.#peers.delete(sender);
    this.#gone.set(sender, true);
  }

  #missing(answered: Search['answered']): string[] {
    return [...this.#peers.keys()].filter((sender) => !answered.has(sender));
  }

  #membersOn(card: string): string[] {
    return [...this.#peers.keys()].filter((sender) => this.#peers.get(sender) === card);
  }

  #message(card: string): Uint8Array {
    const known = [...(this.#isMember ? [this.#mdns.sender] : []), ...this.#membersOn(card)];
    return encodeNeighbourMessage({ known });
  }

  #answerSoon(card: string, asker: string): void {
    this.#owed.add(card);
    if (this.#answering) return;
    const gapMs = Math.max(0, this.#answeredAtMs + ANSWER_GAP_MS - this.#scope.clock.now());
    const waitMs = gapMs + SPREAD_MS * this.#membersAhead(card, asker);
    // After a stall, the timer fires before the answer of another member is read.
    const afterInput = () => {
      this.#answering = this.#scope.soon(() => this.#answer(this.#owed));
    };
    this.#answering = this.#scope.after(waitMs, afterInput).unref();
  }

  /** Members answer in the order of their IDs, in a circle that starts after the asker. So none is always first. */
  #membersAhead(card: string, asker: string): number {
    const own = this.#mdns.sender;
    const isAhead = (other: string) => (asker < own ? asker < other && other < own : asker < other || other < own);
    return this.#membersOn(card).filter(isAhead).length;
  }

  #answer(cards: Iterable<string>): void {
    for (const card of cards) this.#tell(card);
    this.#cancelAnswer();
  }

  #tell(card: string): void {
    this.#mdns.tell(TOPIC, this.#message(card), card);
    this.#owed.delete(card);
    this.#answeredAtMs = this.#scope.clock.now();
  }

  #cancelAnswer(): void {
    this.#owed.clear();
    this.#answering?.cancel();
    this.#answering = undefined;
  }

  #tellGone(gone: readonly string[]): void {
    if (gone.length === 0) return;
    for (const sender of gone) this.#remove(sender);
    for (let copy = 0; copy < GONE_COPIES; copy++) this.#mdns.tell(TOPIC, encodeNeighbourMessage({ gone }));
  }
}
