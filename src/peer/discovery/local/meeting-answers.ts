import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { familyOf } from '../../../net/address.ts';
import type { MdnsMessage } from '../../../net/discovery/mdns-socket.ts';
import type { Timer } from '../../../runtime/clock.ts';
import { RecentMap } from '../../../runtime/recent-map.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { Allowance } from './allowance.ts';
import { holds } from './neighbour-messages.ts';
import { isComplete, type OwnContent } from './own-contents.ts';
import type { Roster } from './roster.ts';

export const ANSWERS = { burst: 60, perSecond: 5 };
/** An asker that has answers from this many machines needs no more. */
export const ENOUGH_ANSWERS = 3;
/** In a crowd, all who ask within this time share an answer. The first one does not wait. */
const GATHER_MS = 50;
/**
 * How long peers wait for the answers of others: a fixed time, and a random one that grows with the crowd. Leechers
 * wait until a seeder's answer has passed an access point.
 */
const SEEDER_WAIT = { leastMs: 20, perPeerMs: 20, mostSpreadMs: 600 };
const LEECHER_WAIT = { leastMs: 400, perPeerMs: 40, mostSpreadMs: 2_000 };
/** Further questions are ignored. Their askers repeat them. */
const MAX_OWED = 1_000;
const MAX_STAND_INS = 1_000;

/** Another peer's question, as far as it concerns one content. */
export interface Inquiry {
  readonly own: OwnContent;
  readonly received: MdnsMessage;
  readonly endpoint: PeerEndpoint;
  /** The asker has met peers before, and still needs more. */
  readonly isRepeat: boolean;
  /** False if this peer answers whatever others do. */
  readonly isOptional: boolean;
}

interface Owed extends Inquiry {
  readonly dueAtMs: number;
  /** The addresses of the peers that have answered it so far. */
  readonly answerers: Set<string>;
}

/** Gets inquiries from one link that fit into one answer. @returns whether it has sent that */
type Answer = (inquiries: readonly Inquiry[]) => boolean;

/** Decides when a peer answers for its contents, and when the answers of others will do (RFC 6762, section 7.4). */
export class MeetingAnswers {
  readonly #answer: Answer;
  readonly #roster: Roster;
  readonly #scope: Scope;
  readonly #allowance: Allowance;
  /** By `keyOf`, oldest first. */
  readonly #owed = new Map<string, Owed>();
  /** An address stands in for us only once for each asker that needs more. It may be unreachable, or lie. */
  readonly #standIns = new RecentMap<string, true>(MAX_STAND_INS);
  #timer: Timer | undefined;
  #sentAtMs = Number.NEGATIVE_INFINITY;

  constructor(answer: Answer, roster: Roster, scope: Scope) {
    this.#answer = answer;
    this.#roster = roster;
    this.#scope = scope;
    this.#allowance = new Allowance(ANSWERS, scope.clock);
  }

  /** @param inquiries of one question */
  owe(inquiries: readonly Inquiry[]): void {
    if (inquiries.length === 0) return;
    const lot = this.#scope.random.next();
    for (const inquiry of inquiries) {
      const key = keyOf(inquiry);
      if (this.#owed.has(key) || this.#owed.size >= MAX_OWED) continue;
      this.#owed.set(key, { ...inquiry, dueAtMs: this.#dueAtMs(inquiry, lot), answerers: new Set() });
    }
    if (inquiries.some(({ isOptional }) => !isOptional)) this.#sendDue();
    else this.#schedule();
  }

  /** Another peer has answered these askers for the sha1s that it has and wants. */
  otherAnswered(
    { host, card }: MdnsMessage,
    askers: readonly string[],
    has: readonly string[],
    wants: readonly string[],
  ): void {
    for (const [key, { own, received, isRepeat, isOptional, answerers }] of this.#owed) {
      if (!isOptional || received.card !== card || !askers.includes(received.sender)) continue;
      const isSeeder = has.includes(own.sha1);
      const isAsGood = isSeeder || (wants.includes(own.sha1) && !isComplete(own));
      if (!isAsGood || (isRepeat && !this.#takeStandIn(`${key} ${host}`))) continue;
      answerers.add(host);
      // A seeder introduces its leechers to each other, but it knows no other seeders.
      const isIntroduced = isSeeder && !isRepeat && !isComplete(own);
      if (isIntroduced || answerers.size >= ENOUGH_ANSWERS) this.#owed.delete(key);
    }
  }

  #takeStandIn(key: string): boolean {
    const isNew = !this.#standIns.has(key);
    this.#standIns.set(key, true);
    return isNew;
  }

  /** @param lot a random number below 1 */
  #dueAtMs({ own, isOptional }: Inquiry, lot: number): number {
    const nowMs = this.#scope.clock.now();
    if (!isOptional) return this.#roster.isCrowd ? this.#sentAtMs + GATHER_MS : nowMs;
    const { leastMs, perPeerMs, mostSpreadMs } = isComplete(own) ? SEEDER_WAIT : LEECHER_WAIT;
    return nowMs + leastMs + lot * Math.min(mostSpreadMs, perPeerMs * this.#roster.recentSize);
  }

  #sendDue(): void {
    const nowMs = this.#scope.clock.now();
    const all = [...this.#owed.values()];
    // An asker in two networks gets an answer in both, so that it can choose the faster one.
    const askers = new Set(all.filter(({ dueAtMs }) => dueAtMs <= nowMs).map(({ received }) => received.sender));
    const due = all.filter(({ received }) => askers.has(received.sender));
    for (const ofLink of Map.groupBy(due, ({ received }) => `${received.card} ${familyOf(received.host)}`).values()) {
      while (ofLink.length > 0 && this.#allowance.waitMs === 0) {
        const some = ofLink.splice(0, countThatFits(ofLink));
        for (const each of some) this.#owed.delete(keyOf(each));
        if (!this.#answer(some)) continue;
        this.#allowance.take();
        this.#sentAtMs = nowMs;
      }
    }
    this.#schedule();
  }

  #schedule(): void {
    this.#timer?.cancel();
    if (this.#owed.size === 0) return;
    const dueAtMs = Math.min(...this.#owed.values().map((each) => each.dueAtMs));
    const waitMs = Math.max(Math.ceil(dueAtMs - this.#scope.clock.now()), this.#allowance.waitMs);
    // After a stall, the timer fires before the answers of others are read.
    this.#timer = this.#scope.after(waitMs, () => this.#scope.soon(() => this.#sendDue())).unref();
  }
}

function keyOf({ own, endpoint, received }: Inquiry): string {
  return `${own.sha1} ${formatEndpoint(endpoint)} ${received.sender}`;
}

function countThatFits(inquiries: readonly Inquiry[]): number {
  const contents = new Set<OwnContent>();
  const askers = new Set<string>();
  for (const [count, { own, received }] of inquiries.entries()) {
    contents.add(own);
    askers.add(received.sender);
    if (!holds(contents.size, askers.size)) return count;
  }
  return inquiries.length;
}
