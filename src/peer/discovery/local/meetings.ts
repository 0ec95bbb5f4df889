import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import type { Heard, MdnsSocket } from '../../../net/discovery/mdns-socket.ts';
import { RecentMap } from '../../../runtime/recent-map.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { Allowance } from './allowance.ts';
import { encodeNeighbourMessage, MAX_HASHES, parseNeighbourMessage } from './neighbour-messages.ts';
import type { OwnContent, OwnContents } from './own-contents.ts';

const TOPIC = 'sha1';
/** Contents that are added within this time share a question. The first one does not wait. */
export const GATHER_MS = 50;
/**
 * A new download that nobody has answered for asks again after each of these times, because multicast is easily lost.
 */
export const REPEAT_AFTER_MS = [250, 250, 250, 250, 500, 500, 1_000];
/**
 * Questions for which no user waits: for complete contents, and for downloads that have been without peers for a while.
 */
export const SLOW_QUESTIONS = { burst: 10, perSecond: 0.2 };
export const ANSWERS = { burst: 60, perSecond: 5 };
/** Peers that are accepted for one content until they are forgotten, and the part of them that one address may name. */
export const MAX_MET = 100;
export const MAX_MET_OF_HOST = 20;
export const FORGET_MS = 5 * 60_000;

/** Addresses whose connections are counted. */
const MAX_LINKED_HOSTS = 1_000;

/** A peer that was heard for a content. */
interface Met extends PeerEndpoint {
  isAnswered: boolean;
  /**
   * How many ports of its address have given way to later ones, up to this one. Never more than the connections with
   * that address.
   */
  readonly replaced: number;
}

/**
 * Lets the peers of a content in one network find each other. A peer names its port and the sha1s that it has or wants.
 * Those that have something to exchange with it answer the same way. Both then open their firewalls for each other, and
 * both try to connect.
 */
export class Meetings {
  /** Is told each sha1 that a peer wants and this one does not answer for. It may add it, which is then answered. */
  onUnknown: ((sha1: string) => void) | undefined;
  readonly #mdns: MdnsSocket;
  readonly #own: OwnContents;
  readonly #admit: (endpoint: PeerEndpoint) => void;
  /** What a user waits for, each with the number of questions so far. */
  readonly #urgent = new Map<OwnContent, number>();
  readonly #hungry = new Set<OwnContent>();
  readonly #complete = new Set<OwnContent>();
  readonly #scope: Scope;
  readonly #slowQuestions: Allowance;
  readonly #answers: Allowance;
  /** By endpoint, oldest first. Idle contents have no entry. */
  readonly #met = new Map<OwnContent, Map<string, Met>>();
  /** The number of connections with each address. It is forgotten together with `#met`. */
  readonly #links = new RecentMap<string, number>(MAX_LINKED_HOSTS);
  #metSinceMs: number;
  #isGathering = false;
  #isWaitingForAllowance = false;

  constructor(mdns: MdnsSocket, own: OwnContents, admit: (endpoint: PeerEndpoint) => void, scope: Scope) {
    this.#scope = scope;
    this.#slowQuestions = new Allowance(SLOW_QUESTIONS, scope.clock);
    this.#answers = new Allowance(ANSWERS, scope.clock);
    this.#metSinceMs = scope.clock.now();
    this.#mdns = mdns;
    this.#own = own;
    this.#admit = admit;
    mdns.on(TOPIC, (heard) => this.#hear(heard));
  }

  /** Tells the network of a content: immediately if it is incomplete, and otherwise when there is room. */
  begin(own: OwnContent): void {
    if (isComplete(own)) this.#complete.add(own);
    else this.#urgent.set(own, 0);
    this.#send();
  }

  /** Asks again for a download that has no useful peer. */
  repeat(own: OwnContent): void {
    this.#forgetOld();
    // They do not answer again, and the download may have given them up while a firewall was in the way.
    for (const { host, port } of this.#met.get(own)?.values() ?? [])
      own.events.peers([{ host, port }], { kind: 'local' });
    this.#hungry.add(own);
    this.#send();
  }

  /** Call this for each connection with another peer, in either direction. */
  linked(host: string): void {
    this.#links.set(host, (this.#links.get(host) ?? 0) + 1);
  }

  end(own: OwnContent): void {
    for (const each of [this.#urgent, this.#hungry, this.#complete, this.#met]) each.delete(own);
  }

  #send(): void {
    if (this.#isGathering || this.#scope.isClosed) return;
    if (!this.#askUrgently() && !this.#askSlowly()) return;
    this.#isGathering = true;
    this.#after(GATHER_MS, () => {
      this.#isGathering = false;
      this.#send();
    });
  }

  #askUrgently(): boolean {
    const some = [...this.#urgent.entries().take(MAX_HASHES)];
    if (some.length === 0) return false;
    for (const [own] of some) this.#urgent.delete(own);
    this.#ask(some.map(([own]) => own));
    for (const [count, alike] of Map.groupBy(some, ([, count]) => count)) {
      if (count >= REPEAT_AFTER_MS.length) continue;
      this.#after(REPEAT_AFTER_MS[count], () => {
        for (const [own] of alike) if (this.#isCurrent(own) && !this.#met.has(own)) this.#urgent.set(own, count + 1);
        this.#send();
      });
    }
    return true;
  }

  #askSlowly(): boolean {
    const queue = this.#hungry.size > 0 ? this.#hungry : this.#complete;
    if (queue.size === 0 || this.#isWaitingForAllowance) return false;
    if (!this.#slowQuestions.take()) {
      this.#isWaitingForAllowance = true;
      this.#after(this.#slowQuestions.waitMs, () => {
        this.#isWaitingForAllowance = false;
        this.#send();
      });
      return false;
    }
    // A download that knows nobody needs an answer even from those that have answered before.
    const isRepeat = (own: OwnContent) => queue === this.#hungry && this.#met.has(own);
    const [first] = queue;
    const some = [
      ...queue
        .values()
        .filter((own) => isRepeat(own) === isRepeat(first))
        .take(MAX_HASHES),
    ];
    for (const own of some) queue.delete(own);
    this.#ask(some, isRepeat(first));
    return true;
  }

  #ask(some: readonly OwnContent[], isRepeat = false): void {
    const current = some.filter((own) => this.#isCurrent(own));
    if (current.length > 0) this.#mdns.ask(TOPIC, messageOf(current, isRepeat));
  }

  #hear({ kind, data, host, answer }: Heard): void {
    const { port, has = [], wants = [], isRepeat } = parseNeighbourMessage(data) ?? {};
    if (port === undefined) return;
    this.#forgetOld();
    for (const sha1 of wants) if (!this.#own.get(sha1)) this.onUnknown?.(sha1);
    const endpoint = { host, port };
    const mine = (sha1s: readonly string[]) => sha1s.flatMap((sha1) => this.#own.get(sha1) ?? []);
    const common = new Set([...mine(wants), ...mine(has).filter((own) => !isComplete(own))]);
    const meetings = [...common].slice(0, MAX_HASHES).flatMap((own) => {
      const met = this.#meet(own, endpoint);
      return met ? { own, met } : [];
    });
    if (meetings.length === 0) return;
    // Before the answer, so that the other peer finds the way open.
    this.#admit(endpoint);
    const isQuestion = kind === 'question';
    const unanswered = meetings.filter(({ met }) => isQuestion && !(isRepeat && met.isAnswered));
    if (unanswered.length > 0 && this.#answers.take()) {
      for (const { met } of unanswered) met.isAnswered = true;
      answer(messageOf(unanswered.map(({ own }) => own)));
    }
    const peer = { ...endpoint, isWaiting: isQuestion && !isRepeat };
    for (const { own } of meetings) own.events.peers([peer], { kind: 'local' });
  }

  /**
   * Returns undefined if the content has met too many. A peer may have a new port after each restart, so every
   * connection with an address lets one new port replace its oldest. Questions alone, whose source can be forged, gain
   * nothing.
   */
  #meet(own: OwnContent, { host, port }: PeerEndpoint): Met | undefined {
    const all = this.#met.get(own) ?? new Map<string, Met>();
    const key = formatEndpoint({ host, port });
    if (all.has(key)) return all.get(key);
    const ofHost = [...all.values().filter((each) => each.host === host)];
    let replaced = ofHost.at(-1)?.replaced ?? 0;
    if (all.size >= MAX_MET && ofHost.length === 0) {
      // The earlier ports of machines that have run many commands must not lock a further machine out.
      const [earlier] =
        Map.groupBy(all.values(), (each) => each.host)
          .values()
          .find(({ length }) => length > 1) ?? [];
      if (!earlier) return undefined;
      all.delete(formatEndpoint(earlier));
    } else if (all.size >= MAX_MET || ofHost.length >= MAX_MET_OF_HOST) {
      if (++replaced > (this.#links.get(host) ?? 0)) return undefined;
      all.delete(formatEndpoint(ofHost[0]));
    }
    this.#met.set(own, all.set(key, { host, port, isAnswered: false, replaced }));
    return all.get(key);
  }

  #forgetOld(): void {
    if (this.#scope.clock.now() - this.#metSinceMs <= FORGET_MS) return;
    this.#metSinceMs = this.#scope.clock.now();
    this.#met.clear();
    this.#links.clear();
  }

  #isCurrent(own: OwnContent): boolean {
    return this.#own.get(own.sha1) === own && own.content.port !== 0;
  }

  #after(ms: number, then: () => void): void {
    this.#scope.after(ms, then).unref();
  }
}

function isComplete({ content }: OwnContent): boolean {
  return content.progress().left === 0;
}

function messageOf(some: readonly OwnContent[], isRepeat = false): Uint8Array {
  const { has, wants } = Object.groupBy(some, (own) => (isComplete(own) ? 'has' : 'wants'));
  const sha1sOf = (all?: readonly OwnContent[]) => all?.map(({ sha1 }) => sha1);
  return encodeNeighbourMessage({ port: some[0].content.port, has: sha1sOf(has), wants: sha1sOf(wants), isRepeat });
}
