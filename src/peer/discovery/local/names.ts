import type { MdnsSocket } from '../../../net/discovery/mdns-socket.ts';
import { Quota } from '../../../runtime/quota.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { NAME_TOPIC, NameAnswers } from './name-answers.ts';
import { NearbyContents } from './nearby-contents.ts';
import { addressed, encodeNeighbourMessage, parseNeighbourMessage } from './neighbour-messages.ts';
import { comparable, type OwnContents } from './own-contents.ts';
import { repeatAt } from './repeat-at.ts';
import { ASK_AT_MS, type Roster } from './roster.ts';

/** These further questions find a `share` that starts after the search. */
const ASK_LATE_AT_MS = [3_000, 4_500];
/** Peers whose answers count in one search. Anybody can pose as any number of them, so one address gets only a part. */
const ANSWERING = { total: 2_000, perSource: 50 };

/** A search for a name that is under way. */
export interface NameSearch {
  /** The contents of that name so far. */
  readonly found: NearbyContents;
  /** Resolves when the first question is sent. */
  readonly asked: Promise<void>;
  /**
   * Whether a peer's user shares something of this name. A publisher proves what is newest; a copy may be of
   * any version.
   */
  readonly hasPublisher: boolean;
  /**
   * Waits until every peer of the network has said what it has of this name, or until `isDecided` returns true.
   * @throws {TrackerError} STOPPED
   */
  awaitAll(isDecided: () => boolean, signal: AbortSignal): Promise<void>;
  /** Stops asking, but keeps listening. */
  quiet(): void;
  end(): void;
}

/** Asks the peers of this network for a name, and answers their questions. */
export class Names {
  readonly #mdns: MdnsSocket;
  readonly #own: OwnContents;
  readonly #machine: () => string;
  readonly #roster: Roster;
  readonly #scope: Scope;

  constructor(mdns: MdnsSocket, own: OwnContents, machine: () => string, roster: Roster, scope: Scope) {
    this.#scope = scope;
    this.#roster = roster;
    this.#mdns = mdns;
    this.#own = own;
    this.#machine = machine;
    new NameAnswers(mdns, own, machine, roster, scope);
  }

  /** @param onAnswer is called when `found` has grown */
  search(typed: string, onAnswer: () => void): NameSearch {
    const name = comparable(typed);
    const found = new NearbyContents();
    found.add({ machine: this.#machine(), host: undefined }, [...this.#own.named(name)]);
    // A peer that had nothing is not among the holders, so it answers again once it has.
    const answered = new Set<string>();
    const holders = new Set<string>();
    const quota = new Quota(ANSWERING, this.#scope.clock);
    /** The cards on which another peer has asked the same since our last turn (RFC 6762, section 7.3). */
    const askedByOthersOn = new Set<string>();
    const observe = (data: Uint8Array, card: string) => {
      const { name: theirs, known = [] } = parseNeighbourMessage(data) ?? {};
      const hasAnswered = (sender: string) => holders.has(sender) || sender === this.#mdns.sender;
      if (theirs === name && known.every(hasAnswered)) askedByOthersOn.add(card);
    };
    const stopListening = this.#mdns.on(NAME_TOPIC, ({ kind, data, host, sender, card }) => {
      if (kind === 'question' && this.#roster.isCrowd) observe(data, card);
      const answer = kind === 'answer' && !holders.has(sender) ? parseNeighbourMessage(data) : undefined;
      if (answer?.name !== name || (!answered.has(sender) && !quota.take(host))) return;
      answered.add(sender);
      const { machine = host, contents = [] } = answer;
      if (contents.length > 0) holders.add(sender);
      const matches = contents.filter((each) => comparable(each.name) === name);
      found.add({ machine, host }, matches);
      if (matches.length > 0) onAnswer();
    });
    const shared = () => found.all.filter(({ sharedAt }) => sharedAt !== null);
    const ask = (called: readonly string[]) =>
      this.#mdns.ask(NAME_TOPIC, encodeNeighbourMessage({ name, ...addressed(called, holders) }));
    let isAwaitingAll = false;
    let askedAtMs = 0;
    const askAgain = () => {
      // Everybody answers a call, so a crowd is called only once that is certain to be needed.
      const isCalling = isAwaitingAll || !(search.hasPublisher || this.#roster.isCrowd);
      const called = isCalling ? this.#roster.toCall(answered) : [];
      if (called.length > 0 || !askedByOthersOn.isSupersetOf(this.#mdns.cards)) ask(called);
      askedByOthersOn.clear();
    };
    const asking = this.#scope.child();
    const quiet = () => void asking.close();
    let repeats: Scope | undefined;
    const startAsking = (called: readonly string[]) => {
      askedAtMs = this.#scope.clock.now();
      if (!asking.isClosed) ask(called);
      void repeats?.close();
      repeats = asking.child();
      repeatAt(repeats, [...ASK_AT_MS.slice(1), ...ASK_LATE_AT_MS], askAgain);
    };
    const asked = this.#mdns.ready.then(() => startAsking([]));
    const end = () => {
      quiet();
      stopListening();
    };
    const awaitAll = (isDecided: () => boolean, signal: AbortSignal) => {
      if (this.#roster.isCrowd && !isDecided()) startAsking(this.#roster.toCall(answered));
      isAwaitingAll = true;
      const ageMs = this.#scope.clock.now() - askedAtMs;
      const needsOnlyMembers = () => shared().length > 0;
      return this.#roster.waitFor({ answered, ageMs, needsOnlyMembers, isDecided }, signal);
    };
    const search = {
      found,
      asked,
      awaitAll,
      quiet,
      end,
      get hasPublisher() {
        return shared().length > 0;
      },
    };
    return search;
  }
}
