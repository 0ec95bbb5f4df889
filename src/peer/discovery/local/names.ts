import type { Heard, MdnsSocket } from '../../../net/discovery/mdns-socket.ts';
import { Quota } from '../../../runtime/quota.ts';
import { RecentMap } from '../../../runtime/recent-map.ts';
import type { Scope } from '../../../runtime/scope.ts';
import type { NameMatch } from '../cluster/find-content.ts';
import { Allowance } from './allowance.ts';
import { NearbyContents } from './nearby-contents.ts';
import { addressed, encodeNeighbourMessage, firstThatFit, parseNeighbourMessage } from './neighbour-messages.ts';
import { comparable, type OwnContents } from './own-contents.ts';
import { ANSWER_GAP_MS, ASK_AT_MS, type Roster } from './roster.ts';

const TOPIC = 'name';
/** These further questions find a `share` that starts after the search. */
const ASK_LATE_AT_MS = [3_000, 4_500];
export const NAME_ANSWERS = { burst: 100, perSecond: 40 };
/** Answers that say "not here". They have their own limit, so that they never crowd out the others. */
const DENIALS = { burst: 200, perSecond: 100 };
/** Peers whose answers count in one search. Anybody can pose as any number of them, so one address gets only a part. */
const ANSWERING = { total: 2_000, perSource: 50 };

/** A search for a name that is under way. */
export interface NameSearch {
  /** The contents of that name so far and, unless it must be whole, those whose names start with it. */
  readonly found: NearbyContents;
  /** Whether a peer has more of them than it told. */
  readonly hasMore: boolean;
  /** Resolves when the first question is sent. */
  readonly asked: Promise<void>;
  /**
   * Whether a peer's user shares something of exactly this name. A publisher proves what is newest; a copy may be of
   * any version.
   */
  readonly hasPublisher: boolean;
  /**
   * Waits until every peer of the network has said what it has of this name, or until `isDecided` returns true.
   * @throws {TrackerError} STOPPED
   */
  hearAll(isDecided: () => boolean, signal: AbortSignal): Promise<void>;
  /** Stops asking, but keeps listening. */
  quiet(): void;
  end(): void;
}

/**
 * Asks the peers of this network for a name, and answers their questions. A peer without such a content answers only if
 * it is called.
 */
export class Names {
  readonly #mdns: MdnsSocket;
  readonly #own: OwnContents;
  readonly #machine: string;
  readonly #roster: Roster;
  readonly #scope: Scope;
  readonly #allowance: Allowance;
  readonly #denials: Allowance;
  /** By name. */
  readonly #deniedAtMs = new RecentMap<string, number>(DENIALS.burst);

  constructor(mdns: MdnsSocket, own: OwnContents, machine: string, roster: Roster, scope: Scope) {
    this.#scope = scope;
    this.#allowance = new Allowance(NAME_ANSWERS, scope.clock);
    this.#denials = new Allowance(DENIALS, scope.clock);
    this.#roster = roster;
    this.#mdns = mdns;
    this.#own = own;
    this.#machine = machine;
    mdns.on(TOPIC, (heard) => heard.kind === 'question' && this.#answer(heard));
  }

  /** @param onAnswer is called when `found` has grown */
  search(typed: string, onAnswer: () => void, match: NameMatch = 'start'): NameSearch {
    const name = comparable(typed);
    const counts = (each: { readonly name: string }) =>
      match === 'start' ? comparable(each.name).startsWith(name) : comparable(each.name) === name;
    const found = new NearbyContents();
    found.add({ machine: this.#machine, host: undefined }, [...this.#own.named(name)].filter(counts));
    // A peer that had nothing is not among the holders, so it answers again once it has.
    const answered = new Set<string>();
    const holders = new Set<string>();
    const quota = new Quota(ANSWERING, this.#scope.clock);
    const stopListening = this.#mdns.on(TOPIC, ({ kind, data, host, sender }) => {
      const answer = kind === 'answer' && !holders.has(sender) ? parseNeighbourMessage(data) : undefined;
      if (answer?.name !== name || (!answered.has(sender) && !quota.take(host))) return;
      answered.add(sender);
      const { machine = host, contents = [], hasMore = false } = answer;
      if (contents.length > 0) holders.add(sender);
      const matches = contents.filter(counts);
      found.add({ machine, host }, matches);
      search.hasMore ||= hasMore;
      if (matches.length > 0) onAnswer();
    });
    const shared = () => found.all.filter(({ sharedAt }) => sharedAt !== null);
    const ask = (called: readonly string[]) =>
      this.#mdns.ask(TOPIC, encodeNeighbourMessage({ name, ...addressed(called, holders) }));
    let isHearingAll = false;
    let askedAtMs = 0;
    const askAgain = () => ask(isHearingAll || !search.hasPublisher ? this.#roster.toCall(answered) : []);
    const asking = this.#scope.child();
    const quiet = () => void asking.close();
    const asked = this.#mdns.ready.then(() => {
      askedAtMs = this.#scope.clock.now();
      if (!asking.isClosed) ask([]);
      for (const ms of [...ASK_AT_MS.slice(1), ...ASK_LATE_AT_MS]) asking.after(ms, askAgain);
    });
    const end = () => {
      quiet();
      stopListening();
    };
    const hearAll = (isDecided: () => boolean, signal: AbortSignal) => {
      isHearingAll = true;
      const ageMs = this.#scope.clock.now() - askedAtMs;
      const needsOnlyMembers = () => shared().length > 0;
      return this.#roster.waitFor({ answered, ageMs, isForAll: false, needsOnlyMembers, isDecided }, signal);
    };
    const search = {
      found,
      hasMore: false,
      asked,
      hearAll,
      quiet,
      end,
      get hasPublisher() {
        return shared().some((each) => comparable(each.name!) === name);
      },
    };
    return search;
  }

  #answer({ data, answer }: Heard): void {
    const { name, known = [], called = [] } = parseNeighbourMessage(data) ?? {};
    if (name === undefined || known.includes(this.#mdns.sender) || this.#allowance.waitMs > 0) return;
    const page = firstThatFit(this.#own.named(name), Buffer.byteLength(name));
    if (page.contents.length > 0) {
      this.#allowance.take();
      answer(encodeNeighbourMessage({ machine: this.#machine, name, ...page }));
    } else if (called.includes(this.#mdns.sender) && this.#mayDeny(name)) answer(encodeNeighbourMessage({ name }));
  }

  #mayDeny(name: string): boolean {
    const deniedAtMs = this.#deniedAtMs.get(name) ?? Number.NEGATIVE_INFINITY;
    if (this.#scope.clock.now() - deniedAtMs < ANSWER_GAP_MS || !this.#denials.take()) return false;
    this.#deniedAtMs.set(name, this.#scope.clock.now());
    return true;
  }
}
