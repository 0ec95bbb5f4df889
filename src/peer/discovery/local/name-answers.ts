import { familyOf } from '../../../net/address.ts';
import type { MdnsMessage, MdnsSocket } from '../../../net/discovery/mdns-socket.ts';
import { RecentMap } from '../../../runtime/recent-map.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { Allowance } from './allowance.ts';
import {
  encodeNeighbourMessage,
  firstThatFit,
  type NamedContent,
  parseNeighbourMessage,
} from './neighbour-messages.ts';
import type { OwnContents } from './own-contents.ts';
import { ANSWER_GAP_MS, EMPTY_ANSWERS, type Roster } from './roster.ts';

export const NAME_TOPIC = 'name';
export const NAME_ANSWERS = { burst: 100, perSecond: 40 };
/** Answers that say "not here". They have their own limit, so that they never crowd out the others. */
const DENIALS = { burst: 200, perSecond: 100 };
/** In a crowd, all who ask the publisher within this time share an answer. The first one does not wait. */
const GATHER_MS = 20;
/** A copy waits up to this much longer, for an answer that says the same (RFC 6762, section 6). */
const SPREAD_MS = 100;
/** Answers of other peers that are remembered, and answers of this one that wait. */
const MAX_REMEMBERED = 200;

/** What another peer has answered for a name. */
interface StandIn {
  readonly sender: string;
  readonly contents: readonly NamedContent[];
}

/**
 * Answers the questions of other peers for a name. A peer without such a content answers only if it is called. In a
 * crowd, so does a peer whose copies another one has just described.
 */
export class NameAnswers {
  readonly #mdns: MdnsSocket;
  readonly #own: OwnContents;
  readonly #machine: () => string;
  readonly #roster: Roster;
  readonly #scope: Scope;
  readonly #allowance: Allowance;
  readonly #denials: Allowance;
  /** These four are by `keyOf`. */
  readonly #answeredAtMs = new RecentMap<string, number>(MAX_REMEMBERED);
  readonly #denialsOfName = new RecentMap<string, Allowance>(MAX_REMEMBERED);
  /** The latest answer that has stood for ours. */
  readonly #standIns = new RecentMap<string, StandIn>(MAX_REMEMBERED);
  readonly #waiting = new Map<string, Scope>();

  constructor(mdns: MdnsSocket, own: OwnContents, machine: () => string, roster: Roster, scope: Scope) {
    this.#scope = scope;
    this.#allowance = new Allowance(NAME_ANSWERS, scope.clock);
    this.#denials = new Allowance(DENIALS, scope.clock);
    this.#roster = roster;
    this.#mdns = mdns;
    this.#own = own;
    this.#machine = machine;
    mdns.on(NAME_TOPIC, (received) =>
      received.kind === 'question' ? this.#receiveQuestion(received) : this.#receiveAnswer(received),
    );
  }

  #receiveQuestion(question: MdnsMessage): void {
    const { name, known = [], called = [] } = parseNeighbourMessage(question.data) ?? {};
    if (name === undefined || known.includes(this.#mdns.sender) || this.#allowance.waitMs > 0) return;
    const key = keyOf(question, name);
    const { contents } = this.#pageOf(name, question);
    const isCalled = called.includes(this.#mdns.sender);
    if (contents.length === 0) {
      if (isCalled && this.#takeDenial(key)) question.answer(encodeNeighbourMessage({ name }));
      return;
    }
    const isPublisher = contents.some(({ sharedAt }) => sharedAt !== null);
    const standIn = this.#standIns.get(key);
    const isKnown = standIn && known.includes(standIn.sender) && covers(standIn.contents, contents);
    const isUrgent = isPublisher || isCalled;
    if (!this.#roster.isCrowd || (isUrgent && this.#takeTurn(key))) this.#answer(question, name, key);
    else if (isPublisher) this.#answerAfter(GATHER_MS, question, name);
    else if (!isCalled && !isKnown)
      this.#answerAfter(GATHER_MS + SPREAD_MS * this.#scope.random.next(), question, name);
  }

  #receiveAnswer(received: MdnsMessage): void {
    if (this.#waiting.size === 0) return;
    const { name = '', contents = [] } = parseNeighbourMessage(received.data) ?? {};
    const key = keyOf(received, name);
    if (!this.#waiting.has(key) || !covers(contents, this.#pageOf(name, received).contents)) return;
    this.#standIns.set(key, { sender: received.sender, contents });
    this.#stopWaiting(key);
  }

  #answerAfter(waitMs: number, question: MdnsMessage, name: string): void {
    const key = keyOf(question, name);
    if (this.#waiting.has(key) || this.#waiting.size >= MAX_REMEMBERED) return;
    const waiting = this.#scope.child();
    this.#waiting.set(key, waiting);
    // After a stall, the timer fires before the answers of others are read.
    waiting.after(waitMs, () => waiting.soon(() => this.#answer(question, name, key))).unref();
  }

  #answer(question: MdnsMessage, name: string, key: string): void {
    this.#stopWaiting(key);
    if (this.#allowance.take())
      question.answer(encodeNeighbourMessage({ machine: this.#machine(), name, ...this.#pageOf(name, question) }));
  }

  #stopWaiting(key: string): void {
    void this.#waiting.get(key)?.close();
    this.#waiting.delete(key);
  }

  #pageOf(name: string, asker: MdnsMessage) {
    return firstThatFit(this.#own.named(name, asker), Buffer.byteLength(name));
  }

  #takeDenial(key: string): boolean {
    const ofName = this.#denialsOfName.get(key) ?? new Allowance(EMPTY_ANSWERS, this.#scope.clock);
    this.#denialsOfName.set(key, ofName);
    return this.#takeTurn(key) && (!this.#roster.isCrowd || ofName.take()) && this.#denials.take();
  }

  /**
   * Returns false if this peer has just answered for that name without a wait. Every asker has received that answer.
   */
  #takeTurn(key: string): boolean {
    const nowMs = this.#scope.clock.now();
    if (nowMs - (this.#answeredAtMs.get(key) ?? Number.NEGATIVE_INFINITY) < ANSWER_GAP_MS) return false;
    this.#answeredAtMs.set(key, nowMs);
    return true;
  }
}

/** An answer reaches only one card and one address family. */
function keyOf({ card, host }: MdnsMessage, name: string): string {
  return `${card} ${familyOf(host)} ${name}`;
}

/** Returns whether an asker that knows their contents would decide the same if it knew ours too. */
function covers(theirs: readonly NamedContent[], ours: readonly NamedContent[]): boolean {
  return ours.every((our) => theirs.some((their) => standsFor(their, our)));
}

function standsFor(their: NamedContent, our: NamedContent): boolean {
  if (their.sha1 !== our.sha1 || their.name !== our.name || their.size !== our.size) return false;
  if (our.sharedAt !== null || (our.isComplete && !their.isComplete)) return false;
  // A download learns its version a moment after it begins.
  if (!our.version) return !our.isComplete || !their.version;
  return their.version !== undefined && Buffer.compare(their.version, our.version) === 0;
}
