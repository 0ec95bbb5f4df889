// No listening time suits every network. A cable answers in a millisecond, but an access point holds multicast for up to 300 ms each way
// and loses some (RFC 9119), and a quick answer says nothing about slower peers. So peers tell each other who is there. A search then
// waits for exactly these peers, and asks them again until they have answered.

import type { Heard, MdnsSocket } from '../../../net/discovery/mdns-socket.ts';
import { RecentMap } from '../../../runtime/recent-map.ts';
import { pause } from '../trackers/with-timeout.ts';
import { encodeNeighbourMessage, MAX_KNOWN, parseNeighbourMessage } from './neighbour-messages.ts';

const TOPIC = 'roll';
/** When a search sends its question, in milliseconds from its start. Peers that have answered ignore the repeats. */
export const ASK_AT_MS = [0, 100, 300, 500, 700, 900, 1_100, 1_300, 1_500];
/** A peer that has not answered by then is gone. The last question has had time for its way through an access point and back. */
export const GONE_MS = 2_200;
/** When a new peer calls the roll. If nobody has answered by ALONE_MS, it is the first. */
const CALL_AT_MS = ASK_AT_MS.slice(0, 6);
export const ALONE_MS = 1_500;
/** The first peer then asks for the list at these times, to hear of peers that do not know the roll. */
const FIND_OLDER_AT_MS = [1_500, 1_800, 2_100];
/** Each peer waits a random part of this time, so that one answer can stand for all (RFC 6762, section 7.4). */
const SPREAD_MS = 40;
/** Every peer hears every answer, so one is enough for all that ask within this time. */
export const ANSWER_GAP_MS = 100;
/** Nobody confirms that a peer is gone, so that is said this many times. */
const GONE_COPIES = 3;
/** As many as fit into a message. Searches hear further peers, but do not wait for them. */
export const MAX_ROLL = 110;
const MAX_GONE = 1_000;
const LOOK_MS = 50;

/** `older`: a peer of release 0.3.0. It neither calls the roll nor takes its leave, and is silent unless it has what is asked for. */
type Kind = 'member' | 'older';

/** A question that is under way. */
export interface Search {
  /** The senders that have answered it. */
  readonly answered: Pick<ReadonlySet<string>, 'has'>;
  /** How long it has been asked so far. */
  readonly ageMs: number;
  /** False if an older peer may be silent although it is there. */
  readonly isForAll: boolean;
  /** Returns true once only the known members matter, and not those that are older or still unknown. */
  readonly needsOnlyMembers: () => boolean;
  /** Returns true once nobody matters. */
  readonly isDecided?: () => boolean;
}

/** Who is in this network. Anybody can add to it and take from it, which delays a search by GONE_MS at most. */
export class Roll {
  readonly #mdns: MdnsSocket;
  readonly #isMember: boolean;
  /** By sender, without this peer. */
  readonly #peers = new Map<string, Kind>();
  /** Only its own word brings such a peer back, because others may not know yet that it has left. */
  readonly #gone = new RecentMap<string, true>(MAX_GONE);
  readonly #stops: (() => void)[];
  #calls: NodeJS.Timeout[] = [];
  #answering: NodeJS.Timeout | undefined;
  #answeredAtMs = Number.NEGATIVE_INFINITY;
  /** True once the roll is whole. Only then does this peer answer, so that two newcomers do not take each other for everybody. */
  #isWhole = false;
  #isClosed = false;

  /** @param isMember false for a program that only asks, and answers no search */
  constructor(mdns: MdnsSocket, isMember = true) {
    this.#mdns = mdns;
    this.#isMember = isMember;
    this.#stops = [
      mdns.on(TOPIC, (heard) => this.#hear(heard)),
      ...['sha1', 'name', 'list'].map((topic) => mdns.on(topic, (heard) => this.#overhear(heard))),
    ];
    this.begin();
  }

  /** The number of other peers. */
  get size(): number {
    return this.#peers.size;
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
    return this.#missing(answered, 'member').slice(0, MAX_KNOWN);
  }

  /** Waits until everybody has answered, or is gone. @throws {TrackerError} STOPPED */
  async waitFor({ answered, ageMs, isForAll, needsOnlyMembers, isDecided }: Search, signal: AbortSignal) {
    const missing = (kind: Kind) => this.#missing(answered, kind);
    const hasOthers = () => needsOnlyMembers() || (this.#isWhole && missing('older').length === 0);
    // Counted, because the answers of a time in which this process stood still are not read yet.
    for (let waitedMs = ageMs; waitedMs < GONE_MS; waitedMs += LOOK_MS) {
      if (isDecided?.() || (missing('member').length === 0 && hasOthers())) return;
      await pause(LOOK_MS, signal);
    }
    this.#tellGone([...missing('member'), ...(isForAll ? missing('older') : [])]);
  }

  /** Takes this peer's leave, so that no search waits for it. Can be called twice. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    for (const stop of this.#stops) stop();
    for (const timer of [...this.#calls, this.#answering]) clearTimeout(timer);
    if (this.#isMember) this.#tellGone([this.#mdns.sender]);
  }

  #call(): void {
    if (this.#isClosed) return;
    for (const timer of this.#calls) clearTimeout(timer);
    const call = () => {
      if (!this.#isWhole) this.#mdns.ask(TOPIC, this.#message());
      else if (this.#isMember) this.#answer();
    };
    let isFirst = false;
    const end = () => {
      isFirst = !this.#isWhole && this.#isMember;
      this.#isWhole = true;
      if (isFirst) this.#answer();
    };
    const findOlder = () => {
      const known = [...this.#peers.keys()].slice(0, MAX_KNOWN);
      if (isFirst) this.#mdns.ask('list', encodeNeighbourMessage({ known }));
    };
    const at = (times: readonly number[], then: () => void) => times.map((ms) => setTimeout(then, ms).unref());
    this.#calls = [...at(CALL_AT_MS.slice(1), call), ...at([ALONE_MS], end), ...at(FIND_OLDER_AT_MS, findOlder)];
    call();
  }

  #hear({ kind, data, sender }: Heard): void {
    const { known, older = [], gone = [] } = parseNeighbourMessage(data) ?? {};
    for (const each of gone) this.#remove(each);
    if (this.#isMember && this.#isWhole && gone.includes(this.#mdns.sender)) this.#answerSoon();
    if (!known) return;
    if (known.includes(sender)) this.#gone.delete(sender);
    for (const each of known) this.#add(each, 'member');
    for (const each of older) this.#add(each, 'older');
    if (kind === 'question') {
      if (this.#isWhole && this.#isMember) this.#answerSoon();
      return;
    }
    this.#isWhole = true;
    const named = new Set([...known, ...older]);
    const saysAll = named.has(this.#mdns.sender) && this.#peers.keys().every((each) => named.has(each));
    if (saysAll || named.size > MAX_ROLL) this.#cancelAnswer();
  }

  /** A peer that has a content is there, whether it calls the roll or not. */
  #overhear({ data, sender }: Heard): void {
    if (this.#peers.has(sender)) return;
    const { has, contents } = parseNeighbourMessage(data) ?? {};
    if (!has?.length && !contents?.length) return;
    this.#gone.delete(sender);
    this.#add(sender, 'older');
  }

  #add(sender: string, kind: Kind): void {
    if (sender === this.#mdns.sender || this.#gone.has(sender)) return;
    if (this.#peers.has(sender) ? kind === 'member' : this.#peers.size < MAX_ROLL) this.#peers.set(sender, kind);
  }

  #remove(sender: string): void {
    this.#peers.delete(sender);
    this.#gone.set(sender, true);
  }

  #missing(answered: Search['answered'], kind: Kind): string[] {
    return this.#all(kind).filter((sender) => !answered.has(sender));
  }

  #all(kind: Kind): string[] {
    return [...this.#peers.keys().filter((sender) => this.#peers.get(sender) === kind)];
  }

  #message(): Uint8Array {
    const known = [...(this.#isMember ? [this.#mdns.sender] : []), ...this.#all('member')];
    return encodeNeighbourMessage({ known, older: this.#all('older') });
  }

  #answerSoon(): void {
    const waitMs = Math.max(0, this.#answeredAtMs + ANSWER_GAP_MS - performance.now()) + Math.random() * SPREAD_MS;
    this.#answering ??= setTimeout(() => this.#answer(), waitMs).unref();
  }

  #answer(): void {
    this.#cancelAnswer();
    this.#answeredAtMs = performance.now();
    this.#mdns.tell(TOPIC, this.#message());
  }

  #cancelAnswer(): void {
    clearTimeout(this.#answering);
    this.#answering = undefined;
  }

  #tellGone(gone: readonly string[]): void {
    if (gone.length === 0) return;
    for (const sender of gone) this.#remove(sender);
    for (let copy = 0; copy < GONE_COPIES; copy++) this.#mdns.tell(TOPIC, encodeNeighbourMessage({ gone }));
  }
}
