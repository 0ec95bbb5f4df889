import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { withZoneOf } from '../../../net/discovery/mdns-socket.ts';
import { mayTellOf } from '../../../peer/base/named-by-strangers.ts';
import { Allowance } from '../../../peer/discovery/local/allowance.ts';
import { RecentMap } from '../../../runtime/recent-map.ts';
import type { Scope } from '../../../runtime/scope.ts';
import type { MemberLink } from './member-link.ts';
import { MAX_INTRODUCED, type MemberMessage } from './member-messages.ts';

const MAX_REMEMBERED = 64;
/** Strangers must not make a member send much to its neighbours, or to addresses of their choice. */
const NEWCOMERS = { burst: 100, perSecond: 10 };
export const ADDRESSES = { burst: 32, perSecond: 0.2 };

/** Lets a newcomer learn its neighbours from the first member that it reaches. */
export class MemberIntroductions<Message extends MemberMessage> {
  readonly #scope: Scope;
  readonly #newcomers: Allowance;
  readonly #addresses: Allowance;
  readonly #greeted = new WeakSet<MemberLink<Message>>();
  /** Includes former neighbours. The publisher keeps only a few, and every follower would end up with those. */
  readonly #known = new RecentMap<string, PeerEndpoint>(MAX_REMEMBERED);

  constructor(scope: Scope) {
    this.#scope = scope;
    this.#newcomers = new Allowance(NEWCOMERS, scope.clock);
    this.#addresses = new Allowance(ADDRESSES, scope.clock);
  }

  /** Call this for each state of a member. @param neighbours all that are connected */
  greet(member: MemberLink<Message>, neighbours: Iterable<MemberLink<Message>>): void {
    const { endpoint, state } = member;
    if (!endpoint || this.#greeted.has(member)) return;
    this.#greeted.add(member);
    this.#known.set(formatEndpoint(endpoint), endpoint);
    if (!state?.isAlone || !this.#newcomers.take()) return;
    const chosen = this.#drawFor(endpoint);
    const names = chosen.map((each) => formatEndpoint(each));
    // Notify the neighbours first, so that their firewalls are open when the newcomer connects.
    for (const other of neighbours) {
      if (other.endpoint && names.includes(formatEndpoint(other.endpoint))) other.send({ members: [endpoint] });
    }
    if (chosen.length > 0) member.send({ members: chosen });
  }

  /** Returns the addresses from a member that this one may contact. */
  accept({ link: { remote } }: MemberLink<Message>, named: readonly PeerEndpoint[]): PeerEndpoint[] {
    return named
      .filter((each) => mayTellOf(each, remote.host) && this.#addresses.take())
      .map(({ host, port }) => ({ host: withZoneOf(host, remote.host), port }));
  }

  #drawFor(newcomer: PeerEndpoint): PeerEndpoint[] {
    // A newcomer on the internet learns no private address.
    return [...this.#known.values()]
      .filter((each) => each !== newcomer && mayTellOf(each, newcomer.host))
      .map((endpoint) => ({ endpoint, lot: this.#scope.random.next() }))
      .sort((a, b) => a.lot - b.lot)
      .slice(0, MAX_INTRODUCED)
      .map(({ endpoint }) => endpoint);
  }
}
